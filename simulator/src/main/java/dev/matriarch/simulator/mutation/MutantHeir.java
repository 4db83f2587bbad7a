package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.HandOver;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/** A successor that takes another's word for more, or for less, than it says. */
final class MutantHeir {
  private MutantHeir() {}

  /**
   * As if the leader that goes had been promoted. One that was not names no end of its WAL, so a
   * node that is still the primary before it assumes its own.
   */
  static ElectionMessage.Release asIfItHadWritten(ElectionMessage.Release it, ElectionState state) {
    var local = state.local();
    var upTo = it.upTo().or(() -> local.primaryOn().flatMap(_ -> local.position()));
    return endingAt(it, upTo.map(end -> onNewestTimeline(end, state)));
  }

  static ElectionMessage.Release endingAt(ElectionMessage.Release it, Optional<Position> end) {
    return new ElectionMessage.Release(
        it.ballot(), it.successor(), end, it.because(), it.occasion(), it.stopMs(), it.last());
  }

  /** As if the successor had followed it there. */
  static ElectionState asIfItHadFollowed(ElectionState state, ElectionInput input) {
    return word(state, input).isPresent()
        ? with(state, state.local().position().map(it -> onNewestTimeline(it, state)))
        : state;
  }

  /** As if the successor had all WAL of the leader that goes. */
  static ElectionState asIfItHadAll(ElectionState state, ElectionInput input) {
    return word(state, input)
        .filter(_ -> state.local().position().isPresent())
        .map(end -> with(state, Optional.of(end)))
        .orElse(state);
  }

  /** Where the WAL of a leader ends that has named this node, as long as it has not stood. */
  private static Optional<Position> word(ElectionState state, ElectionInput input) {
    var self = Optional.of(state.voter().node());
    return input instanceof ElectionInput.Received(_, ElectionMessage.Release release, _)
        ? release.upTo().filter(_ -> release.successor().equals(self))
        : state
            .hearing()
            .handOver()
            .filter(it -> !it.taken() && Optional.of(it.successor()).equals(self))
            .flatMap(HandOver::upTo);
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
            local.able(),
            local.hasData(),
            local.primaryOn(),
            position,
            local.systemIdentifier(),
            local.priority(),
            local.lagMaxBytes(),
            local.replication()),
        state.unfencedTerm());
  }
}
