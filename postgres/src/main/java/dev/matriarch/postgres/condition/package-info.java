/** Collects the conditions that this member's background work finds. */
@NullMarked
package dev.matriarch.postgres.condition;

import org.jspecify.annotations.NullMarked;
