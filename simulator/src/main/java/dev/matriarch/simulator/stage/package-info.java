/** The initial conditions of a simulation run, drawn from its seed. */
@NullMarked
package dev.matriarch.simulator.stage;

import org.jspecify.annotations.NullMarked;
