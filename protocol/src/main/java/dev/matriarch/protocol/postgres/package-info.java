/** The observed state of a PostgreSQL server. */
@NullMarked
package dev.matriarch.protocol.postgres;

import org.jspecify.annotations.NullMarked;
