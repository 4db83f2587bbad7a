/** The background jobs that run between and beside operations. */
@NullMarked
package dev.matriarch.actors.upkeep;

import org.jspecify.annotations.NullMarked;
