/** The directory and the configuration of a new cluster. */
@NullMarked
package dev.matriarch.app.setup.cluster;

import org.jspecify.annotations.NullMarked;
