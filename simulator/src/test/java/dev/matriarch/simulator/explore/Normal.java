package dev.matriarch.simulator.explore;

import dev.matriarch.protocol.election.state.AddressLease;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.Latency;
import dev.matriarch.protocol.election.state.LeaderContact;
import dev.matriarch.protocol.election.state.Suspicion;
import dev.matriarch.protocol.record.VoterState;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Removes time from states: every deadline is pending at {@link #NOW}, and has passed at {@link
 * #LATE}.
 *
 * <p>The explorer chooses a node's time at each step, which covers more than any real clock can do.
 * Safety in synchronous mode must not depend on leases, grants or timeouts; if it did, the explorer
 * would find a violation.
 */
final class Normal {
  static final Duration NOW = Duration.ofDays(1);
  static final Duration LATE = NOW.plusHours(12);

  private static final Duration LONG_AGO = Duration.ZERO;

  /** The end of the lease, which precedes that of a grant made at {@link #NOW}. */
  private static final Duration LIVE = NOW.plusSeconds(9);

  private static final Grant NO_GRANT = new Grant(Optional.empty(), LONG_AGO);
  private static final LeaderContact HEARD =
      new LeaderContact(
          NOW,
          Duration.ZERO,
          false,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          false,
          Optional.empty());

  private Normal() {}

  static ElectionState of(ElectionState state) {
    return new ElectionState(
        state.voter(),
        NO_GRANT,
        LONG_AGO,
        state.local(),
        HEARD,
        Suspicion.since(NOW),
        state.fencing(),
        state.unfencedTerm(),
        state.highestTerm(),
        0,
        of(state.role()),
        AddressLease.since(LONG_AGO),
        Latency.NONE,
        Optional.empty());
  }

  static ElectionState with(ElectionState state, VoterState voter, ElectionRole role) {
    return new ElectionState(
        voter,
        state.grant(),
        state.quietUntil(),
        state.local(),
        state.leaderContact(),
        state.suspicion(),
        state.fencing(),
        state.unfencedTerm(),
        state.highestTerm(),
        state.rounds(),
        role,
        AddressLease.since(LONG_AGO),
        Latency.NONE,
        Optional.empty());
  }

  private static ElectionRole of(ElectionRole role) {
    return switch (role) {
      case ElectionRole.Idle _, ElectionRole.PreVoting _, ElectionRole.Waiting _ ->
          new ElectionRole.Idle(LONG_AGO);
      case ElectionRole.Preparing it ->
          new ElectionRole.Preparing(
              it.ballot(),
              of(it.purpose()),
              NOW,
              it.promises(),
              Map.of(),
              it.fence(),
              Optional.empty());
      case ElectionRole.Accepting it ->
          new ElectionRole.Accepting(of(it.proposal()), of(it.purpose()), Optional.empty());
      case ElectionRole.Leading it ->
          new ElectionRole.Leading(
              it.chosen(),
              new ElectionRole.Lease(it.lease().ballot(), LIVE),
              new TreeMap<>(),
              1,
              NOW,
              0,
              it.proposal().map(Normal::of),
              it.queue());
    };
  }

  private static ElectionRole.Purpose of(ElectionRole.Purpose purpose) {
    return switch (purpose) {
      case ElectionRole.Purpose.Lead(_, var forcedAt, var fetch) ->
          new ElectionRole.Purpose.Lead("the leader is lost", forcedAt.map(_ -> NOW), fetch);
      case ElectionRole.Purpose.Inherit it -> it;
      case ElectionRole.Purpose.Caretaker caretaker -> caretaker;
    };
  }

  private static ElectionRole.Proposal of(ElectionRole.Proposal it) {
    return new ElectionRole.Proposal(
        it.request(), it.value(), it.storedBy(), NOW, NOW.plusSeconds(1));
  }
}
