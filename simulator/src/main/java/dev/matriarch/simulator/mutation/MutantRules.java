package dev.matriarch.simulator.mutation;

import dev.matriarch.protocol.election.ElectionMachine;
import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionInput;
import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionState;
import dev.matriarch.protocol.election.state.ElectionStep;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VersionedRecord;
import dev.matriarch.protocol.record.VoterState;
import dev.matriarch.simulator.basis.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The election machine, with at most one rule switched off by changing its input or output. */
public final class MutantRules {
  private static final int NUMBERS = 3;

  private final ElectionMachine machine;
  private final Mutation mutation;

  public MutantRules(ElectionMachine machine, Mutation mutation) {
    this.machine = machine;
    this.mutation = mutation;
  }

  public ElectionState booted(VoterState stored, Duration now) {
    var state = machine.booted(stored, now);
    return switch (mutation) {
      case NO_SILENCE_AFTER_RESTART -> MutantState.with(state, state.grant(), now);
      case SILENCE_OF_THE_PRESENT_TTL -> {
        var ttlMs = stored.record().map(it -> it.ttlMs()).orElse(0L);
        yield MutantState.with(state, state.grant(), now.plusMillis(ttlMs));
      }
      default -> state;
    };
  }

  /** Checks that an agent, which does not tick while its machine is idle, misses nothing. */
  public void checkIdleTime(ElectionState state, Duration now) {
    var end = machine.idleUntil(state, now).minusNanos(1);
    if (mutation == Mutation.NONE && end.compareTo(now) > 0) {
      var step = machine.step(state, new ElectionInput.Tick(end, Duration.ZERO));
      Violation.require(
          step.effects().isEmpty()
              && step.state().equals(state)
              && machine.view(state, end).equals(machine.view(state, now)),
          () -> "%s would miss a tick before %s".formatted(machine.self(), end));
    }
  }

  public LeaseView leaseView(ElectionState state, Duration now) {
    var view = machine.leaseView(state, now);
    return mutation == Mutation.STANDS_AGAIN_ON_AN_UNCHOSEN_RECORD
            && view instanceof LeaseView.Mine(var ballot, var until, _)
            && !(state.role() instanceof ElectionRole.Leading)
        ? new LeaseView.Mine(ballot, until, state.voter().record().orElseThrow())
        : view;
  }

  public ElectionView view(ElectionState state, Duration now) {
    var it = machine.view(state, now);
    if (mutation == Mutation.ADDRESS_FOR_THE_WHOLE_LEASE
        && it.lease() instanceof LeaseView.Mine mine) {
      return it.withAddressUntil(Optional.of(mine.until()));
    }
    if (mutation != Mutation.BETTER_WAL_NOT_FETCHED
        && mutation != Mutation.STANDS_AGAIN_ON_AN_UNCHOSEN_RECORD) {
      return it;
    }
    var fetch = it.orders().fetch().filter(_ -> mutation != Mutation.BETTER_WAL_NOT_FETCHED);
    var orders = new ElectionOrders(it.orders().fenceFor(), fetch, it.orders().incarnation());
    return new ElectionView(
        leaseView(state, now),
        orders,
        it.incarnation(),
        it.reachableVoters(),
        it.needsPosition(),
        it.successorAwaitsWal(),
        it.lastLeaderPosition(),
        it.overdueSince(),
        it.departure(),
        it.dcsFull(),
        it.addressUntil(),
        it.saveTime(),
        it.store(),
        it.fencedAt(),
        it.releases(),
        it.confirmed());
  }

  public ElectionStep step(ElectionState state, ElectionInput input) {
    if (mutation == Mutation.NONE) {
      return machine.step(state, input);
    }
    return switch (input) {
      case ElectionInput.Received(_, ElectionMessage.Refused refused, _)
          when mutation == Mutation.DOES_NOT_STAND_AGAIN
              && state.role() instanceof ElectionRole.Leading
              && refused.retryAfterMs() == 0 ->
          new ElectionStep(state, Optional.empty(), List.of());
      case ElectionInput.Received(var now, var message, var jitter) ->
          received(state, now, message, jitter);
      case ElectionInput.LocalChanged(var now, var local)
          when mutation == Mutation.FENCE_OF_ANOTHER_BALLOT -> {
        var wanted = state.fencing().map(it -> it.ballot()).orElse(state.voter().promised());
        var other = new ElectionInput.LocalChanged(now, MutantVoter.fencedFor(local, wanted));
        yield after(state, other, machine.step(before(state, other), other));
      }
      case ElectionInput.Propose(var now, var id, RecordChange.Upgrade upgrade)
          when mutation == Mutation.UPGRADED_AFTER_AN_ELECTION -> {
        var term = state.voter().record().orElseThrow().term();
        var current = new RecordChange.Upgrade(upgrade.replace(), term, upgrade.sync());
        yield machine.step(state, new ElectionInput.Propose(now, id, current));
      }
      case ElectionInput.Propose(var now, var id, RecordChange.Upgrade upgrade)
          when mutation == Mutation.FIRST_LEADER_ALONE -> {
        var alone = Optional.of(new SyncSet(Set.of(state.voter().incarnation()), 1));
        var change = new RecordChange.Upgrade(upgrade.replace(), upgrade.term(), alone);
        yield machine.step(state, new ElectionInput.Propose(now, id, change));
      }
      case ElectionInput.Tick _,
          ElectionInput.Probed _,
          ElectionInput.LocalChanged _,
          ElectionInput.Propose _,
          ElectionInput.Force _,
          ElectionInput.StepDown _,
          ElectionInput.Resign _ ->
          after(state, input, machine.step(before(state, input), input));
    };
  }

  private ElectionStep received(
      ElectionState state, Duration now, ElectionMessage message, Duration jitter) {
    var input = new ElectionInput.Received(now, heard(state, message), jitter);
    var fed = before(state, input);
    var step = after(state, input, machine.step(fed, input));
    if (mutation == Mutation.REPLACED_BESIDE_A_PRIMARY
        && message instanceof ElectionMessage.Promise promise) {
      return alsoFromTheLastLeader(step, input, promise);
    }
    return mutation == Mutation.LEASE_FROM_A_MINORITY
            && message instanceof ElectionMessage.Granted granted
        ? alsoFromTheOthers(step, input, granted)
        : step;
  }

  /**
   * Forges the last leader's promise, which a replacement of the data waits for. It counts as no
   * vote.
   */
  private ElectionStep alsoFromTheLastLeader(
      ElectionStep step, ElectionInput.Received input, ElectionMessage.Promise promise) {
    var last = step.state().voter().record().flatMap(ClusterRecord::elected);
    if (last.isEmpty()
        || !(step.state().role() instanceof ElectionRole.Preparing preparing)
        || !(preparing.purpose() instanceof ElectionRole.Purpose.Caretaker(var request))
        || !(request.change() instanceof RecordChange.Replace)
        || preparing.promises().containsKey(last.get())) {
      return step;
    }
    var madeUp =
        new ElectionMessage.Promise(
            last.get(),
            StoreId.UNKNOWN,
            promise.ballot(),
            promise.incarnation(),
            Optional.empty(),
            Optional.empty(),
            false,
            false);
    var next =
        machine.step(step.state(), new ElectionInput.Received(input.now(), madeUp, input.jitter()));
    return new ElectionStep(
        next.state(),
        next.save().or(step::save),
        Stream.concat(step.effects().stream(), next.effects().stream()).toList());
  }

  /** The message that the machine receives in place of {@code message}. */
  private ElectionMessage heard(ElectionState state, ElectionMessage message) {
    return switch (message) {
      case ElectionMessage.Promise it
          when mutation == Mutation.OWN_RECORD_ADOPTED && state.voter().accepted().isPresent() ->
          MutantPromise.telling(it, state.voter().accepted());
      case ElectionMessage.Promise it
          when mutation == Mutation.READ_QUORUM_ONE_SMALLER
              || mutation == Mutation.BETTER_WAL_IGNORED
              || mutation == Mutation.PROMISE_WITHOUT_A_FENCE
              || mutation == Mutation.GOES_ON_DESPITE_ANOTHER_ELECTION
              || mutation == Mutation.OLDER_TIMELINES_IGNORED
              || mutation == Mutation.INCARNATION_IGNORED ->
          MutantPromise.of(it, state, mutation);
      case ElectionMessage.Prepare it when mutation == Mutation.PROMISED_IN_A_PAUSE ->
          new ElectionMessage.Prepare(it.ballot(), it.primaryOn(), it.fence(), true);
      case ElectionMessage.Prepare it
          when mutation == Mutation.STOPPED_FOR_A_DEPOSED_PRIMARY
              && state.local().primaryOn().isPresent() ->
          new ElectionMessage.Prepare(it.ballot(), Optional.empty(), it.fence(), it.ordered());
      case ElectionMessage.Refused it
          when mutation == Mutation.REPLACED_LEADER_CAMPAIGNS
              && state.role() instanceof ElectionRole.Leading ->
          new ElectionMessage.Refused(it.from(), it.refused(), it.highestTerm(), 0);
      case ElectionMessage.Release it when mutation == Mutation.END_OF_THE_LEADER_IGNORED ->
          MutantSuccessor.endingAt(it, Optional.empty());
      case ElectionMessage.Release it
          when mutation == Mutation.INHERITS_FROM_ONE_THAT_WROTE_NOTHING ->
          MutantSuccessor.asIfItHadWritten(it, state);
      case ElectionMessage.Opinion it when mutation == Mutation.FOUNDED_BESIDE_DATA ->
          MutantCandidate.withoutData(it);
      case ElectionMessage.Opinion it
          when mutation == Mutation.BOOTSTRAP_IGNORES_UNKNOWN_WAL
              && state.local().position().isPresent() ->
          MutantCandidate.withoutData(it);
      case ElectionMessage.Promise it when mutation == Mutation.BOOTSTRAP_IGNORES_UNKNOWN_WAL ->
          MutantPromise.measured(it);
      case ElectionMessage.Beat it when mutation == Mutation.LONGER_TTL_BEFORE_CHOSEN -> {
        var ttlMs = state.voter().record().map(record -> record.ttlMs()).orElse(it.ttlMs());
        yield new ElectionMessage.Beat(
            it.from(),
            it.version(),
            it.number(),
            Math.min(ttlMs, it.ttlMs()),
            it.position(),
            it.primary());
      }
      case ElectionMessage.Granted it when mutation == Mutation.BEAT_NUMBERS_REPEAT -> {
        var sent = MutantState.leading(state).map(leading -> leading.heartbeats().keySet());
        var number =
            sent.stream()
                .flatMap(numbers -> numbers.stream())
                .filter(n -> repeated(n) == it.number())
                .reduce((_, last) -> last);
        yield new ElectionMessage.Granted(
            it.from(), it.store(), it.ballot(), number.orElse(it.number()), it.version(), false);
      }
      default -> message;
    };
  }

  private static long repeated(long number) {
    return number % NUMBERS + 1;
  }

  private ElectionState before(ElectionState state, ElectionInput input) {
    return switch (mutation) {
      case PROMISES_DESPITE_ITS_GRANT ->
          MutantState.with(state, new Grant(state.grant().holder(), input.now()), input.now());
      case ACCEPTS_AN_OLDER_BALLOT,
          GRANTS_DESPITE_A_NEWER_PROMISE,
          TERM_PROMISED_TWICE,
          INHERITS_A_PROMISED_TERM,
          FENCE_OF_ANOTHER_BALLOT,
          FENCE_THAT_WAS_TAKEN_BACK,
          SHORTER_WAL_KEEPS_ITS_NAME ->
          MutantVoter.before(mutation, state, input);
      case PROMISE_WITHOUT_A_FENCE, PROMOTED_UNDER_A_NEWER_PROMISE ->
          MutantCandidate.before(mutation, state);
      case INHERITS_FROM_ONE_THAT_WROTE_NOTHING -> MutantSuccessor.asIfItHadFollowed(state, input);
      case INHERITS_WITH_LESS_WAL -> MutantSuccessor.asIfItHadAll(state, input);
      case SUSPECTS_WHILE_CUT_OFF ->
          MutantState.with(state, state.suspicion().withQuorum(input.now(), false));
      default -> state;
    };
  }

  private ElectionStep after(ElectionState state, ElectionInput input, ElectionStep step) {
    return switch (mutation) {
      case ACCEPTS_AN_OLDER_BALLOT,
          GRANTS_DESPITE_A_NEWER_PROMISE,
          TERM_PROMISED_TWICE,
          INHERITS_A_PROMISED_TERM ->
          MutantVoter.promiseKept(state, step);
      case PROMOTED_UNDER_A_NEWER_PROMISE ->
          MutantCandidate.keepsCampaigning(state, MutantVoter.promiseKept(state, step));
      case INHERITS_FROM_ONE_THAT_WROTE_NOTHING, INHERITS_WITH_LESS_WAL ->
          MutantSuccessor.asItIs(state, input, step);
      case WINNER_DOES_NOT_JOIN -> MutantCandidate.staysOutside(state, input, step);
      case OUTGOING_VOTERS_NOT_ASKED -> MutantState.mapped(step, MutantRules::ofNewVotersAlone);
      case PROMISE_NOT_SAVED -> {
        var onlyPromise = step.state().voter().accepted().equals(state.voter().accepted());
        yield onlyPromise ? new ElectionStep(step.state(), Optional.empty(), step.effects()) : step;
      }
      case NO_GRANT_ON_ACCEPT -> {
        var accept = input instanceof ElectionInput.Received(_, ElectionMessage.Accept _, _);
        var grant = accept ? state.grant() : step.state().grant();
        yield MutantState.with(
            step, MutantState.with(step.state(), grant, step.state().quietUntil()));
      }
      case LEASE_FROM_THE_ANSWER -> leaseFromNow(state, input.now(), step);
      case LONGER_TTL_BEFORE_CHOSEN -> longerAtOnce(step);
      case BEAT_NUMBERS_REPEAT -> numbersRepeat(step);
      case TIMELINE_FROM_OWN_DATA -> ownTimeline(state, step);
      default -> step;
    };
  }

  private static VersionedRecord ofNewVotersAlone(VersionedRecord it) {
    var record = it.record().withVoters(it.record().voters(), Optional.empty());
    return new VersionedRecord(it.version(), record);
  }

  private ElectionStep alsoFromTheOthers(
      ElectionStep first, ElectionInput.Received input, ElectionMessage.Granted it) {
    var step = first;
    var effects = new ArrayList<>(first.effects());
    var voters = MutantState.leading(first.state()).map(leading -> leading.chosen().record());
    if (voters.isEmpty()) {
      return first;
    }
    for (var voter : voters.get().voters().stores().entrySet()) {
      var forged =
          new ElectionMessage.Granted(
              voter.getKey(), voter.getValue(), it.ballot(), it.number(), it.version(), false);
      step =
          machine.step(
              step.state(), new ElectionInput.Received(input.now(), forged, input.jitter()));
      effects.addAll(step.effects());
    }
    return new ElectionStep(step.state(), step.save().or(first::save), effects);
  }

  private ElectionStep leaseFromNow(ElectionState before, Duration now, ElectionStep step) {
    var leading = MutantState.leading(step.state());
    var was = MutantState.leading(before).map(ElectionRole.Leading::lease);
    if (leading.isEmpty() || was.equals(leading.map(ElectionRole.Leading::lease))) {
      return step;
    }
    var it = leading.get();
    var until = now.plus(machine.timing().lease(it.chosen().record().ttlMs()));
    var lease = new ElectionRole.Lease(it.lease().ballot(), until);
    var standing = MutantState.leading(it, it.chosen(), lease);
    return MutantState.with(step, MutantState.with(step.state(), step.state().voter(), standing));
  }

  private static ElectionStep longerAtOnce(ElectionStep step) {
    var leading = MutantState.leading(step.state());
    var proposed =
        leading.flatMap(ElectionRole.Leading::proposal).map(it -> it.value().record().ttlMs());
    if (proposed.isEmpty() || proposed.get() <= leading.get().chosen().record().ttlMs()) {
      return step;
    }
    var chosen = leading.get().chosen();
    var longer = chosen.record().withConfig(chosen.record().config(), proposed.get());
    var standing =
        MutantState.leading(
            leading.get(), new VersionedRecord(chosen.version(), longer), leading.get().lease());
    return MutantState.with(step, MutantState.with(step.state(), step.state().voter(), standing));
  }

  private static ElectionStep numbersRepeat(ElectionStep step) {
    var effects =
        step.effects().stream()
            .map(it ->
                it instanceof ElectionEffect.Send(var to, ElectionMessage.Beat beat)
                    ? new ElectionEffect.Send(to, repeated(beat))
                    : it)
            .toList();
    return new ElectionStep(step.state(), step.save(), effects);
  }

  private static ElectionMessage.Beat repeated(ElectionMessage.Beat beat) {
    return new ElectionMessage.Beat(
        beat.from(),
        beat.version(),
        repeated(beat.number()),
        beat.ttlMs(),
        beat.position(),
        beat.primary());
  }

  /** Applies PostgreSQL's own rule: the newest local timeline, plus one. */
  private static ElectionStep ownTimeline(ElectionState before, ElectionStep step) {
    if (!(step.state().role() instanceof ElectionRole.Accepting accepting)
        || before.role() instanceof ElectionRole.Accepting
        || before.local().primaryOn().isPresent()
        || before.local().position().isEmpty()
        || accepting.purpose() instanceof ElectionRole.Purpose.Caretaker) {
      return step;
    }
    var version = accepting.proposal().value().version();
    var timeline = before.local().position().get().timeline() + 1;
    return MutantState.mapped(
        step,
        it ->
            it.version().equals(version)
                ? new VersionedRecord(
                    version,
                    it.record().ledBy(it.record().term(), version.ballot().candidate(), timeline))
                : it);
  }
}
