/** The operator's scripts that hear what becomes of PostgreSQL. */
@NullMarked
package dev.matriarch.app.callback;

import org.jspecify.annotations.NullMarked;
