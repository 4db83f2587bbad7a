/** Mutation tests for the etcd protocol: rules that can be disabled to check the simulator. */
@NullMarked
package dev.matriarch.simulator.etcd.mutation;

import org.jspecify.annotations.NullMarked;
