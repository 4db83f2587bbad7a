/** One class for each query. */
@NullMarked
package dev.matriarch.postgres.sql;

import org.jspecify.annotations.NullMarked;
