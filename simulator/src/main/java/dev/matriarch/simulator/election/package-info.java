/** A cluster with the built-in election: its network, faults and invariants. */
@NullMarked
package dev.matriarch.simulator.election;

import org.jspecify.annotations.NullMarked;
