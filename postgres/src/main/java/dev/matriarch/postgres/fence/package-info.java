/** Fences PostgreSQL before a vote in synchronous mode, so that it confirms no further commits. */
@NullMarked
package dev.matriarch.postgres.fence;

import org.jspecify.annotations.NullMarked;
