package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.state.Candidacy;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VersionedRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;

/** A candidate with one rule switched off. */
final class MutantCandidate {
  private MutantCandidate() {}

  static ElectionState before(Mutation mutation, ElectionState state) {
    return switch (state.role()) {
      case ElectionRole.Preparing it when mutation == Mutation.PROMISE_WITHOUT_A_FENCE ->
          MutantState.with(state, state.voter(), fenced(it));
      case ElectionRole.Accepting it when mutation == Mutation.PROMOTED_UNDER_A_NEWER_PROMISE ->
          MutantVoter.lowered(state, it.proposal().value().version().ballot());
      case ElectionRole.Leading it when mutation == Mutation.PROMOTED_UNDER_A_NEWER_PROMISE ->
          MutantVoter.lowered(state, it.lease().ballot());
      default -> state;
    };
  }

  private static ElectionRole.Preparing fenced(ElectionRole.Preparing it) {
    return new ElectionRole.Preparing(
        it.ballot(),
        it.purpose(),
        it.startedAt(),
        it.promises(),
        it.askAgainAt(),
        true,
        it.previousLease());
  }

  /** Keeps a candidate campaigning although it has promised another ballot. */
  static ElectionStep keepsCampaigning(ElectionState before, ElectionStep step) {
    return before.role() instanceof ElectionRole.Accepting accepting
            && accepting.purpose() instanceof ElectionRole.Purpose.Lead
            && step.state().role() instanceof ElectionRole.Idle
            && !before.voter().promised().equals(step.state().voter().promised())
            && before.voter().version().equals(step.state().voter().version())
        ? MutantState.with(
            step, MutantState.with(step.state(), step.state().voter(), before.role()))
        : step;
  }

  /**
   * Keeps the adopted synchronous set in the winner's first record, so that the winner does not
   * join it.
   */
  static ElectionStep staysOutside(ElectionState before, ElectionInput input, ElectionStep step) {
    if (!(before.role() instanceof ElectionRole.Preparing preparing)
        || !(step.state().role() instanceof ElectionRole.Accepting accepting)) {
      return step;
    }
    var proposed = accepting.proposal().value();
    var adopted = adopted(preparing, input).flatMap(it -> it.record().sync());
    return adopted.isPresent() && proposed.record().sync().isPresent()
        ? MutantState.mapped(
            step, it -> it.version().equals(proposed.version()) ? of(it, adopted) : it)
        : step;
  }

  private static VersionedRecord of(VersionedRecord it, Optional<SyncSet> set) {
    return new VersionedRecord(it.version(), it.record().withSync(set));
  }

  private static Optional<VersionedRecord> adopted(
      ElectionRole.Preparing preparing, ElectionInput input) {
    var promises = new ArrayList<>(preparing.promises().values());
    if (input instanceof ElectionInput.Received(_, ElectionMessage.Promise promise, _)) {
      promises.add(promise);
    }
    return promises.stream()
        .flatMap(it -> it.accepted().stream())
        .max(Comparator.comparing(VersionedRecord::version));
  }

  /** Alters a promise so that the incumbent sees no other election since its own. */
  static ElectionMessage.Promise withoutOtherElections(
      ElectionMessage.Promise it, ElectionState state) {
    var runsOn = state.local().primaryOn();
    var own = state.voter().record().flatMap(ClusterRecord::elected);
    return runsOn.isEmpty() || !own.equals(Optional.of(state.voter().node()))
        ? it
        : MutantPromise.telling(it, it.accepted().map(value -> ofMine(value, state, runsOn.get())));
  }

  private static VersionedRecord ofMine(VersionedRecord it, ElectionState state, int timeline) {
    var record = it.record().ledBy(it.record().term(), state.voter().node(), timeline);
    return new VersionedRecord(it.version(), record);
  }

  static ElectionMessage.Opinion withoutData(ElectionMessage.Opinion it) {
    var standing = it.standing();
    var blind =
        new Candidacy(
            standing.node(),
            standing.able(),
            Optional.of(false),
            standing.primary(),
            standing.position(),
            standing.priority(),
            standing.receives(),
            standing.onLeadersSite(),
            standing.knowsCluster());
    return new ElectionMessage.Opinion(it.from(), it.round(), it.lost(), it.highestTerm(), blind);
  }
}
