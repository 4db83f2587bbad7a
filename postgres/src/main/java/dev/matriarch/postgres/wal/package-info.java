/** Reads the files in {@code pg_wal} as recovery does, and repairs what a failure leaves there. */
@NullMarked
package dev.matriarch.postgres.wal;

import org.jspecify.annotations.NullMarked;
