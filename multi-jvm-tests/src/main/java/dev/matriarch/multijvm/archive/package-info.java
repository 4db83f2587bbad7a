/**
 * Checks that the WAL archive can restore every acknowledged row. It uses only pgBackRest and
 * PostgreSQL, and none of the product's code, so that the product does not judge itself.
 */
@NullMarked
package dev.matriarch.multijvm.archive;

import org.jspecify.annotations.NullMarked;
