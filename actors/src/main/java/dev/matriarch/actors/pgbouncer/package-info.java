/** Controls the PgBouncer on this host. */
@NullMarked
package dev.matriarch.actors.pgbouncer;

import org.jspecify.annotations.NullMarked;
