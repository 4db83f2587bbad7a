/** Mutation tests: rules are disabled one at a time, to verify that the simulator detects it. */
@NullMarked
package dev.matriarch.simulator.mutation;

import org.jspecify.annotations.NullMarked;
