/** The operations on the local PostgreSQL, of which one runs at a time. */
@NullMarked
package dev.matriarch.actors.operation;

import org.jspecify.annotations.NullMarked;
