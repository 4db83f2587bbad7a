/** Connections to PostgreSQL, local and to other members. */
@NullMarked
package dev.matriarch.postgres.connection;

import org.jspecify.annotations.NullMarked;
