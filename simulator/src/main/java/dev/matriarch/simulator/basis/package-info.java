/** The building blocks of a simulation: time, clocks, randomness, WAL, processes and guardians. */
@NullMarked
package dev.matriarch.simulator.basis;

import org.jspecify.annotations.NullMarked;
