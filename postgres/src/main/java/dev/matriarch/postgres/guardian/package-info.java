/** The process that stops PostgreSQL when the lease ends, and the watchdog. */
@NullMarked
package dev.matriarch.postgres.guardian;

import org.jspecify.annotations.NullMarked;
