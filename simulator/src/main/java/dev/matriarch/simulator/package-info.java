/**
 * Runs whole clusters of the agent's own rules in virtual time, through faults drawn from a seed.
 */
@NullMarked
package dev.matriarch.simulator;

import org.jspecify.annotations.NullMarked;
