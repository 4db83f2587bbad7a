/** The operations, tried on a real PostgreSQL. */
@NullMarked
package dev.matriarch.postgres;

import org.jspecify.annotations.NullMarked;
