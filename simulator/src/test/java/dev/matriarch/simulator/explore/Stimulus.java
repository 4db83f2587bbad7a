package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.Voter;
import dev.matriarch.protocol.record.VoterState;
import java.util.Optional;
import java.util.Set;

/** What may happen to one agent. */
sealed interface Stimulus {
  record Mailed(ElectionMessage message) implements Stimulus {}

  /** The agent reports the state of PostgreSQL. */
  record Told(LocalPostgres local) implements Stimulus {}

  /** The node has lost its leader, wins the pre-vote, and campaigns. */
  record Stands() implements Stimulus {}

  record Asked(RecordChange change) implements Stimulus {}

  /**
   * A member without a vote answers the leader's heartbeat.
   *
   * @param present the voters that have just answered
   */
  record Answered(Voter by, Set<Voter> present) implements Stimulus {}

  /** An operator removes a node from the voters. */
  record Struck(NodeId node, Set<Voter> present) implements Stimulus {}

  /** There is no leader, and an operator asks the node to apply a change as caretaker. */
  record Cares() implements Stimulus {}

  /**
   * The agent restarts with only its state on disk.
   *
   * @param disk the voter state file, which may have been replaced
   * @param lost a lost file that may be restored later
   */
  record Restarts(VoterState disk, Optional<VoterState> lost) implements Stimulus {}
}
