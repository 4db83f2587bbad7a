/**
 * The distribution as it is installed: agents in processes of their own, with real PostgreSQL, that
 * are killed, frozen, stopped and cut off from each other.
 *
 * <p>{@link dev.matriarch.multijvm.cluster.TestCluster} starts and ends the agents, {@link
 * dev.matriarch.multijvm.cluster.Network} gives each a host of its own. {@link
 * dev.matriarch.multijvm.client.WriteHistory} and {@link dev.matriarch.multijvm.client.RoleWatch}
 * observe it from outside, and {@link dev.matriarch.multijvm.fault.Injector} breaks it.
 */
@NullMarked
package dev.matriarch.multijvm;

import org.jspecify.annotations.NullMarked;
