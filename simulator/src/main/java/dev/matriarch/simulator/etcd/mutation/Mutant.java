package dev.matriarch.simulator.etcd.mutation;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.store.StoreMachine;
import dev.matriarch.protocol.store.StoreTiming;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.key.StoreWrite.Condition;
import dev.matriarch.protocol.store.leaving.LeavingEffect;
import dev.matriarch.protocol.store.leaving.LeavingInput;
import dev.matriarch.protocol.store.leaving.LeavingMachine;
import dev.matriarch.protocol.store.leaving.LeavingNote;
import dev.matriarch.protocol.store.leaving.LeavingState;
import dev.matriarch.protocol.store.leaving.LeavingStep;
import dev.matriarch.protocol.store.state.Continuity;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreInput;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import dev.matriarch.protocol.store.state.StoreStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The etcd machines, optionally with one safety rule disabled.
 *
 * @param off the disabled rule; absent for the shipped behavior
 */
public record Mutant(Optional<StoreRule> off) {
  private static final Duration LONG_AGO = Duration.ofDays(-1);

  public StoreTiming timing(StoreTiming timing) {
    return is(StoreRule.DRIFT)
        ? new StoreTiming(timing.ttl(), timing.loopWait(), 0, timing.mode())
        : timing;
  }

  private boolean is(StoreRule rule) {
    return off.filter(it -> it == rule).isPresent();
  }

  public StoreStep step(StoreMachine machine, StoreState before, StoreInput input) {
    if (off.isEmpty()) {
      return machine.step(before, input);
    }
    var known = is(StoreRule.HEIRS_WAIT) ? withLeaderSeenLongAgo(before) : before;
    var step = machine.step(known, input(input, everybody(before)));
    var after = state(before, input, step.state());
    return new StoreStep(after, step.effects().stream().map(it -> effect(it, machine)).toList());
  }

  public LeavingStep step(LeavingMachine machine, LeavingState before, LeavingInput input) {
    var step = machine.step(before, input);
    return switch (off.orElse(StoreRule.DRIFT)) {
      case EARLIER_OF_BOTH -> new LeavingStep(forgetful(step.state()), step.effects());
      case MARK_STAYS ->
          new LeavingStep(step.state(), step.effects().stream().map(Mutant::expiring).toList());
      case KNOWS_IT_LEFT -> isElectedBeside(step.state(), input) ? left(step) : step;
      default -> step;
    };
  }

  public boolean hearsAnotherAttempt() {
    return is(StoreRule.OWN_ATTEMPT);
  }

  private static boolean isElectedBeside(LeavingState state, LeavingInput input) {
    return input instanceof LeavingInput.ElectionViewChanged(_, var view)
        && view.lease() instanceof LeaseView.Mine
        && state.note().isPresent()
        && !state.hasLeft();
  }

  private static LeavingStep left(LeavingStep step) {
    var effects = new ArrayList<>(step.effects());
    var note = step.state().note().orElseThrow();
    effects.add(new LeavingEffect.Leave(new LeavingNote(note.attempt(), note.members(), true)));
    return new LeavingStep(with(step.state(), true, step.state().guardianDeadline()), effects);
  }

  /** Forgets the guardian's deadline, and that the lease must be limited after the marker. */
  private static LeavingState forgetful(LeavingState state) {
    return with(state, state.hasLeft(), Duration.ZERO);
  }

  private static LeavingState with(LeavingState it, boolean left, Duration told) {
    return new LeavingState(
        it.note().map(note -> new LeavingNote(note.attempt(), note.members(), left)),
        it.since(),
        it.restarting(),
        it.store(),
        it.etcdView(),
        it.electionView(),
        it.shown(),
        it.local(),
        it.reportedLocal(),
        told,
        it.electionLeaseEnd(),
        it.markerSent() && !told.isZero(),
        it.bootstrap(),
        it.triedAt(),
        it.because());
  }

  private static LeavingEffect expiring(LeavingEffect effect) {
    return effect instanceof LeavingEffect.Write(var write)
        ? new LeavingEffect.Write(
            new StoreWrite(
                write.conditions(),
                write.changes().stream()
                    .map(it ->
                        it instanceof StoreChange.PutLeader(var name, _)
                            ? new StoreChange.PutLeader(name, lease(write))
                            : it)
                    .toList()))
        : effect;
  }

  private static long lease(StoreWrite write) {
    return write.conditions().stream()
        .mapToLong(it -> it instanceof Condition.LedUnder(var lease) ? lease : 0)
        .max()
        .orElse(0);
  }

  private StoreInput input(StoreInput input, Set<NodeId> everybody) {
    if (is(StoreRule.ALL_AGREE)
        && input instanceof StoreInput.FailsafeAgreed(var now, var sentAt, _)) {
      return new StoreInput.FailsafeAgreed(now, sentAt, everybody);
    }
    if (is(StoreRule.HEARD_WITHOUT_STORE)
        && input instanceof StoreInput.FailsafeAccepted(var now)) {
      return new StoreInput.Tick(now);
    }
    if (is(StoreRule.WAIT_AFTER_FULL)
        && input instanceof StoreInput.Written(var now, var call, StoreWrite.Outcome.Full full)
        && call != StoreCall.LEASE) {
      return new StoreInput.Written(now, call, new StoreWrite.Outcome.Unknown(full.reason()));
    }
    if (is(StoreRule.VOTES) && input instanceof StoreInput.Answered(var at, var answers)) {
      var agreeing = new HashMap<>(answers);
      agreeing.replaceAll((_, it) -> agreeing(it));
      return new StoreInput.Answered(at, agreeing);
    }
    if (is(StoreRule.COPY_HAS_NO_VOTE)
        && input instanceof StoreInput.Answered(var at, var answers)) {
      var trusted = new HashMap<>(answers);
      trusted.replaceAll((_, it) -> notRecreated(it));
      return new StoreInput.Answered(at, trusted);
    }
    return is(StoreRule.FROM_SENDING) && input instanceof StoreInput.Renewed(var now, _, var lease)
        ? new StoreInput.Renewed(now, now, lease)
        : input;
  }

  private static Set<NodeId> everybody(StoreState state) {
    return state
        .memory()
        .flatMap(it -> it.keys().failsafe().value())
        .map(Map::keySet)
        .orElse(Set.of());
  }

  /** The response of a fenced member without WAL. */
  private static PeerAnswer agreeing(PeerAnswer it) {
    return new PeerAnswer(
        it.primary(),
        it.running(),
        Optional.of(new Position(0, Lsn.ZERO)),
        it.tags(),
        !it.primary(),
        it.systemIdentifier(),
        it.continuity());
  }

  private static PeerAnswer notRecreated(PeerAnswer it) {
    return new PeerAnswer(
        it.primary(),
        it.running(),
        it.position(),
        it.tags(),
        it.fenced(),
        it.systemIdentifier(),
        Continuity.CAUGHT_UP);
  }

  private StoreState state(StoreState before, StoreInput input, StoreState after) {
    if (is(StoreRule.FIRST_READING) && before.memory().isEmpty()) {
      return withLeaderSeenLongAgo(after);
    }
    if (is(StoreRule.RENEWAL_CONFIRMED)
        && input instanceof StoreInput.Renewed
        && after.role() instanceof StoreRole.Leading(var tenure, _, var renewal, var retake)
        && renewal.isPresent()) {
      return with(
          after,
          after.memory(),
          new StoreRole.Leading(tenure, renewal.get().until(), renewal, retake),
          after.due());
    }
    return after;
  }

  /** Pretends that a leader was last seen long ago. */
  private static StoreState withLeaderSeenLongAgo(StoreState state) {
    var memory =
        state
            .memory()
            .map(it ->
                new StoreMemory(
                    it.keys(),
                    it.readAt(),
                    LONG_AGO,
                    it.released(),
                    it.lastLeader(),
                    it.timeline(),
                    it.knownMembers(),
                    it.failoverTimings(),
                    it.full()));
    var due = new HashMap<>(state.due());
    due.remove(StoreCall.LEAD);
    return with(state, memory, state.role(), due);
  }

  private static StoreState with(
      StoreState it, Optional<StoreMemory> memory, StoreRole role, Map<StoreCall, Duration> due) {
    return new StoreState(
        it.local(),
        it.ownStatus(),
        it.announced(),
        memory,
        it.lease(),
        role,
        it.calls(),
        due,
        it.revision(),
        it.outdated(),
        it.because(),
        it.requests(),
        it.etcdUnreachable(),
        it.failsafe(),
        it.pause(),
        it.endedRequest(),
        it.catchUp());
  }

  private StoreEffect effect(StoreEffect effect, StoreMachine machine) {
    return effect instanceof StoreEffect.Write(var call, var write)
        ? new StoreEffect.Write(
            call,
            new StoreWrite(
                write.conditions().stream().filter(this::isKept).toList(),
                write.changes().stream()
                    .filter(it -> !(dropsSyncKey(write) && it instanceof StoreChange.PutSync))
                    .filter(it -> !hidesStoppedPrimary(it))
                    .map(it -> change(it, machine))
                    .toList()))
        : effect;
  }

  private boolean hidesStoppedPrimary(StoreChange change) {
    return is(StoreRule.BOOTSTRAP_POSITION)
        && change instanceof StoreChange.Announce(var status, _)
        && status.role() == PgRole.DEMOTED;
  }

  private boolean dropsSyncKey(StoreWrite write) {
    return is(StoreRule.SET_OF_HEIR)
        && write.changes().stream().anyMatch(StoreChange.PutLeader.class::isInstance);
  }

  private boolean isKept(Condition condition) {
    return switch (condition) {
      case Condition.Unmodified(var key, _) ->
          key != StoreKey.STATUS || !is(StoreRule.STATUS_UNCHANGED);
      case Condition.LedBy _, Condition.LedUnder _, Condition.LedSince _ ->
          !is(StoreRule.OWN_LEADERSHIP);
    };
  }

  private StoreChange change(StoreChange change, StoreMachine machine) {
    if (!(change instanceof StoreChange.PutStatus(var status))) {
      return change;
    }
    var lease =
        is(StoreRule.TOLD_LEASE)
            ? status.lease().map(it -> it.isZero() ? it : machine.timing().ttl())
            : status.lease();
    var timeline = is(StoreRule.TOLD_TIMELINE) ? Optional.<Integer>empty() : status.timeline();
    return new StoreChange.PutStatus(
        new StatusKey(
            status.end(),
            status.slots(),
            status.retained(),
            lease,
            timeline,
            is(StoreRule.TOLD_UNBOUND) ? Optional.empty() : status.unbound(),
            status.reason()));
  }
}
