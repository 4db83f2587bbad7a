/** Makes a member's stopped data the cluster's data, after an upgrade or a restore. */
@NullMarked
package dev.matriarch.actors.replacement;

import org.jspecify.annotations.NullMarked;
