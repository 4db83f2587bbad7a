/**
 * Tests of the installed distribution: agent processes with real PostgreSQL are killed, frozen,
 * stopped and partitioned.
 *
 * <p>{@link dev.matriarch.multijvm.cluster.TestCluster} starts and stops the agents, and {@link
 * dev.matriarch.multijvm.cluster.Network} gives each its own host. {@link
 * dev.matriarch.multijvm.client.WriteHistory} and {@link dev.matriarch.multijvm.client.RoleWatch}
 * observe the cluster, and {@link dev.matriarch.multijvm.fault.Injector} injects faults.
 */
@NullMarked
package dev.matriarch.multijvm;

import org.jspecify.annotations.NullMarked;
