/** Stops the WAL flow of a standby. */
@NullMarked
package dev.matriarch.postgres.fence;

import org.jspecify.annotations.NullMarked;
