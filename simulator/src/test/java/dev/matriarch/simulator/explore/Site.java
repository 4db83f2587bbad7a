package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.VoterState;
import java.util.Optional;

/**
 * One agent: its election state, its voter state file, and its operations in progress.
 *
 * @param fencedFor the ballot for which PostgreSQL is fenced
 * @param knowsPosition whether all local WAL has been replayed
 * @param lost a lost voter state file that may be restored
 * @param fetching the fetch that a flawed agent continues without checking its orders
 */
record Site(
    ElectionState state,
    VoterState disk,
    Optional<Ballot> fencedFor,
    boolean knowsPosition,
    Stage stage,
    Optional<VoterState> lost,
    Optional<ElectionOrders.Fetch> fetching) {

  /** The progress of a change of the synchronous set. */
  enum Stage {
    NONE,
    /** PostgreSQL gets the new setting; the record comes last. */
    SETTING,
    /** The record has been proposed. */
    PROPOSED
  }

  /** An agent that has just started. */
  static Site booted(ElectionState state, VoterState disk, Optional<VoterState> lost) {
    return new Site(state, disk, Optional.empty(), true, Stage.NONE, lost, Optional.empty());
  }

  Site with(ElectionState newState, VoterState newDisk) {
    return new Site(newState, newDisk, fencedFor, knowsPosition, stage, lost, fetching);
  }

  Site fenced(Optional<Ballot> ballot, boolean known) {
    return new Site(state, disk, ballot, known, stage, lost, fetching);
  }

  Site at(Stage newStage) {
    return new Site(state, disk, fencedFor, knowsPosition, newStage, lost, fetching);
  }

  Site fetching(Optional<ElectionOrders.Fetch> fetch) {
    return new Site(state, disk, fencedFor, knowsPosition, stage, lost, fetch);
  }

  Optional<ElectionRole.Leading> leading() {
    return state.role() instanceof ElectionRole.Leading it ? Optional.of(it) : Optional.empty();
  }

  /** The ballot of this node's candidacy or leadership. */
  Optional<Ballot> ballot() {
    return switch (state.role()) {
      case ElectionRole.Preparing it -> Optional.of(it.ballot());
      case ElectionRole.Accepting it -> Optional.of(it.proposal().value().version().ballot());
      case ElectionRole.Leading it -> Optional.of(it.lease().ballot());
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          Optional.empty();
    };
  }
}
