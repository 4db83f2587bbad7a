/**
 * Explores all interleavings of small clusters in synchronous mode, breadth first.
 *
 * <p>The election machine is the real one. The rest is modeled: the network as a set of messages
 * that arrive at any time or never; PostgreSQL as a list of WAL entries with streaming,
 * confirmations and the synchronous settings in use; the agent's fencing, following and promoting;
 * and the loss of data directories and voter state files. There are no clocks: an input arrives
 * either before all deadlines or after them.
 */
@NullMarked
package dev.matriarch.simulator.explore;

import org.jspecify.annotations.NullMarked;
