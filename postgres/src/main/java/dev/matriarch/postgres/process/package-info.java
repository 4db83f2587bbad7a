/** Starts, stops and reloads the server, and reads what it says of itself in files. */
@NullMarked
package dev.matriarch.postgres.process;

import org.jspecify.annotations.NullMarked;
