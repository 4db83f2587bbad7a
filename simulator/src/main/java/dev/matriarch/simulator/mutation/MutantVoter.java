package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.VoterState;
import java.util.Optional;

/** Alters a voter's state so that it in effect skips one of its checks. */
final class MutantVoter {
  private MutantVoter() {}

  static ElectionState before(Mutation mutation, ElectionState state, ElectionInput input) {
    var promised = state.voter().promised();
    return switch (mutation) {
      case ACCEPTS_AN_OLDER_BALLOT ->
          input instanceof ElectionInput.Received(_, ElectionMessage.Accept(var value), _)
              ? lowered(state, value.version().ballot())
              : state;
      case GRANTS_DESPITE_A_NEWER_PROMISE ->
          input instanceof ElectionInput.Received(_, ElectionMessage.Beat beat, _)
              ? lowered(state, beat.version().ballot())
              : state;
      case INHERITS_A_PROMISED_TERM ->
          input instanceof ElectionInput.Received(_, ElectionMessage.Inherit(var value), _)
              ? lowered(state, value.version().ballot())
              : state;
      case TERM_PROMISED_TWICE ->
          asked(state, input)
              .filter(it -> it.term() == promised.term() && it.isAbove(promised))
              .map(it ->
                  lowered(
                      state, new Ballot(it.term() - 1, it.candidate(), it.store(), it.heirOf())))
              .orElse(state);
      case FENCE_OF_ANOTHER_BALLOT ->
          asked(state, input)
              .map(it -> fencedFor(state.local(), it))
              .map(it -> MutantState.with(state, it, state.unfencedTerm()))
              .orElse(state);
      case FENCE_THAT_WAS_TAKEN_BACK -> MutantState.with(state, state.local(), 0);
      case SHORTER_WAL_KEEPS_ITS_NAME ->
          MutantState.with(state, nothingReported(state.voter()), state.role());
      default -> state;
    };
  }

  /** The ballot that is to be promised now. */
  private static Optional<Ballot> asked(ElectionState state, ElectionInput input) {
    return input instanceof ElectionInput.Received(_, ElectionMessage.Prepare prepare, _)
        ? Optional.of(prepare.ballot())
        : state
            .fencing()
            .map(ElectionState.Fencing::ballot)
            .filter(_ -> input instanceof ElectionInput.LocalChanged);
  }

  /** As if no ballot above this one had been promised. */
  static ElectionState lowered(ElectionState state, Ballot ballot) {
    return state.voter().promised().isAbove(ballot) ? MutantState.promised(state, ballot) : state;
  }

  /** Restores the promised ballot that {@link #lowered} has hidden. */
  static ElectionStep promiseKept(ElectionState before, ElectionStep step) {
    var promised = before.voter().promised();
    return promised.isAbove(step.state().voter().promised())
        ? MutantState.promised(step, promised)
        : step;
  }

  /** Pretends that any existing fence was made for {@code ballot}. */
  static LocalPostgres fencedFor(LocalPostgres local, Ballot ballot) {
    var it = local.replication();
    return new LocalPostgres(
        local.promotable(),
        local.hasData(),
        local.primaryOn(),
        local.position(),
        local.systemIdentifier(),
        local.priority(),
        local.lagMaxBytes(),
        new LocalPostgres.Replication(
            it.incarnation(),
            it.fencedFor().map(_ -> ballot),
            it.streamsFrom(),
            it.receives(),
            it.settings(),
            it.proven()),
        local.guardedFor(),
        local.onLeadersSite(),
        local.generation(),
        local.hasRemains(),
        local.archivedTimeline(),
        local.releases(),
        local.followsSource());
  }

  private static VoterState nothingReported(VoterState it) {
    return new VoterState(
        it.node(),
        it.store(),
        it.promised(),
        it.accepted(),
        it.longestTtlMs(),
        it.incarnation(),
        Optional.empty(),
        it.fenced(),
        it.predecessor());
  }
}
