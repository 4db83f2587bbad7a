/** Starts, stops and reloads the server, and inspects its processes and its control file. */
@NullMarked
package dev.matriarch.postgres.process;

import org.jspecify.annotations.NullMarked;
