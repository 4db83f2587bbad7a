/** Controls the PgBouncer on this host. */
@NullMarked
package dev.matriarch.routing.pgbouncer;

import org.jspecify.annotations.NullMarked;
