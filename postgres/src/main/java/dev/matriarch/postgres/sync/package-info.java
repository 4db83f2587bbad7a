/** Brings {@code synchronous_standby_names} into force, with proof. */
@NullMarked
package dev.matriarch.postgres.sync;

import org.jspecify.annotations.NullMarked;
