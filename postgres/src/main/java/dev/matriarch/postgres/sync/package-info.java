/** Applies {@code synchronous_standby_names}, and proves that all PostgreSQL processes use it. */
@NullMarked
package dev.matriarch.postgres.sync;

import org.jspecify.annotations.NullMarked;
