/** Restores a backup beside the data directory, and makes it the cluster's data on request. */
@NullMarked
package dev.matriarch.backup.restore;

import org.jspecify.annotations.NullMarked;
