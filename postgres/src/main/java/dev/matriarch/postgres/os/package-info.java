/** System calls, processes, threads and the clock of the host. */
@NullMarked
package dev.matriarch.postgres.os;

import org.jspecify.annotations.NullMarked;
