package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.election.state.Succession;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/** Mutations in which a successor misreads the outgoing leader's release message. */
final class MutantSuccessor {
  private MutantSuccessor() {}

  /**
   * Pretends that the outgoing leader had been promoted. An unpromoted leader reports no WAL end,
   * so a node that is still the previous primary substitutes its own.
   */
  static ElectionMessage.Release asIfItHadWritten(ElectionMessage.Release it, ElectionState state) {
    var local = state.local();
    var walEnd = it.upTo().or(() -> local.primaryOn().flatMap(_ -> local.position()));
    return endingAt(it, walEnd.map(end -> onNewestTimeline(end, state)));
  }

  static ElectionMessage.Release endingAt(ElectionMessage.Release it, Optional<Position> end) {
    return new ElectionMessage.Release(
        it.ballot(), it.successor(), end, it.because(), it.occasion(), it.stopMs(), it.last());
  }

  /** Pretends that the successor had reached the outgoing leader's timeline. */
  static ElectionState asIfItHadFollowed(ElectionState state, ElectionInput input) {
    return releasedWalEnd(state, input).isPresent()
        ? with(state, state.local().position().map(it -> onNewestTimeline(it, state)))
        : state;
  }

  /** Pretends that the successor has all WAL of the outgoing leader. */
  static ElectionState asIfItHadAll(ElectionState state, ElectionInput input) {
    return releasedWalEnd(state, input)
        .filter(_ -> state.local().position().isPresent())
        .map(end -> with(state, Optional.of(end)))
        .orElse(state);
  }

  /** The WAL end of a leader that has named this node as successor, until the node campaigns. */
  private static Optional<Position> releasedWalEnd(ElectionState state, ElectionInput input) {
    var self = Optional.of(state.voter().node());
    return input instanceof ElectionInput.Received(_, ElectionMessage.Release release, _)
        ? release.upTo().filter(_ -> release.successor().equals(self))
        : state
            .leaderContact()
            .succession()
            .filter(it -> !it.started() && Optional.of(it.successor()).equals(self))
            .flatMap(Succession::walEnd);
  }

  static ElectionStep asItIs(ElectionState before, ElectionInput input, ElectionStep step) {
    return input instanceof ElectionInput.LocalChanged
        ? step
        : MutantState.with(step, with(step.state(), before.local().position()));
  }

  private static Position onNewestTimeline(Position it, ElectionState state) {
    return new Position(
        state.voter().record().map(ClusterRecord::timeline).orElse(it.timeline()), it.lsn());
  }

  private static ElectionState with(ElectionState state, Optional<Position> position) {
    var local = state.local();
    return MutantState.with(
        state,
        new LocalPostgres(
            local.promotable(),
            local.hasData(),
            local.primaryOn(),
            position,
            local.systemIdentifier(),
            local.priority(),
            local.lagMaxBytes(),
            local.replication(),
            local.guardedFor(),
            local.onLeadersSite(),
            local.generation(),
            local.hasRemains(),
            local.archivedTimeline(),
            local.releases(),
            local.followsSource()),
        state.unfencedTerm());
  }
}
