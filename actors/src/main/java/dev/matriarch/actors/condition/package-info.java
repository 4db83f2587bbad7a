/** Collects this member's conditions, and logs those of the cluster. */
@NullMarked
package dev.matriarch.actors.condition;

import org.jspecify.annotations.NullMarked;
