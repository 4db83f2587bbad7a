/**
 * Leader election: ballots, the cluster record as a replicated register, and the leader lease.
 * Start with {@link dev.matriarch.protocol.election.ElectionMachine}.
 */
@NullMarked
package dev.matriarch.protocol.election;

import org.jspecify.annotations.NullMarked;
