package dev.matriarch.simulator.etcd.mutation;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.EtcdMachine;
import dev.matriarch.protocol.etcd.EtcdTiming;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Condition;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.etcd.leaving.LeavingEffect;
import dev.matriarch.protocol.etcd.leaving.LeavingInput;
import dev.matriarch.protocol.etcd.leaving.LeavingMachine;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.etcd.leaving.LeavingState;
import dev.matriarch.protocol.etcd.leaving.LeavingStep;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdInput;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.EtcdStep;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.WalFetch;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.sync.SyncMode;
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
public record Mutant(Optional<EtcdRule> off) {
  private static final Duration LONG_AGO = Duration.ofDays(-1);

  public EtcdTiming timing(EtcdTiming timing) {
    return is(EtcdRule.DRIFT)
        ? new EtcdTiming(timing.ttl(), timing.loopWait(), 0, timing.mode())
        : timing;
  }

  private boolean is(EtcdRule rule) {
    return off.filter(it -> it == rule).isPresent();
  }

  public EtcdStep step(EtcdMachine machine, EtcdMachineState before, EtcdInput input) {
    if (off.isEmpty()) {
      return machine.step(before, input);
    }
    var known = is(EtcdRule.HEIRS_WAIT) ? withLeaderSeenLongAgo(before) : before;
    if (is(EtcdRule.FORCED_FETCH)) {
      known = with(known, known.memory(), known.role(), known.due(), withoutForcedFetch(known));
    }
    var step = machine.step(known, input(input, everybody(before)));
    var after = state(before, input, step.state());
    return new EtcdStep(after, step.effects().stream().map(it -> effect(it, machine)).toList());
  }

  private static WalFetch withoutForcedFetch(EtcdMachineState state) {
    return state.memory().isPresent() ? new WalFetch.Finished() : state.fetch();
  }

  public LeavingStep step(LeavingMachine machine, LeavingState before, LeavingInput input) {
    var step = machine.step(before, input);
    return switch (off.orElse(EtcdRule.DRIFT)) {
      case EARLIER_OF_BOTH -> new LeavingStep(forgetful(step.state()), step.effects());
      case MARK_STAYS ->
          new LeavingStep(step.state(), step.effects().stream().map(Mutant::expiring).toList());
      case KNOWS_IT_LEFT -> isElectedBeside(step.state(), input) ? left(step) : step;
      default -> step;
    };
  }

  public boolean hearsAnotherAttempt() {
    return is(EtcdRule.OWN_ATTEMPT);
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
        it.shortening(),
        it.markerSent() && !told.isZero(),
        it.bootstrap(),
        it.triedAt(),
        it.because());
  }

  private static LeavingEffect expiring(LeavingEffect effect) {
    return effect instanceof LeavingEffect.Write(var write)
        ? new LeavingEffect.Write(
            new EtcdWrite(
                write.conditions(),
                write.changes().stream()
                    .map(it ->
                        it instanceof EtcdChange.PutLeader(var name, _)
                            ? new EtcdChange.PutLeader(name, lease(write))
                            : it)
                    .toList()))
        : effect;
  }

  private static long lease(EtcdWrite write) {
    return write.conditions().stream()
        .mapToLong(it -> it instanceof Condition.LedUnder(var lease) ? lease : 0)
        .max()
        .orElse(0);
  }

  private EtcdInput input(EtcdInput input, Set<NodeId> everybody) {
    if (is(EtcdRule.ALL_AGREE)
        && input instanceof EtcdInput.FailsafeAgreed(var now, var sentAt, _)) {
      return new EtcdInput.FailsafeAgreed(now, sentAt, everybody);
    }
    if (is(EtcdRule.HEARD_WITHOUT_STORE) && input instanceof EtcdInput.FailsafeAccepted(var now)) {
      return new EtcdInput.Tick(now);
    }
    if (is(EtcdRule.WAIT_AFTER_FULL)
        && input instanceof EtcdInput.Written(var now, var call, EtcdWrite.Outcome.Full full)
        && call != EtcdCall.LEASE) {
      return new EtcdInput.Written(now, call, new EtcdWrite.Outcome.Unknown(full.reason()));
    }
    if (is(EtcdRule.VOTES) && input instanceof EtcdInput.Answered(var at, var answers)) {
      var agreeing = new HashMap<>(answers);
      agreeing.replaceAll((_, it) -> agreeing(it));
      return new EtcdInput.Answered(at, agreeing);
    }
    if (is(EtcdRule.COPY_HAS_NO_VOTE) && input instanceof EtcdInput.Answered(var at, var answers)) {
      var trusted = new HashMap<>(answers);
      trusted.replaceAll((_, it) -> notRecreated(it));
      return new EtcdInput.Answered(at, trusted);
    }
    return is(EtcdRule.FROM_SENDING) && input instanceof EtcdInput.Renewed(var now, _, var lease)
        ? new EtcdInput.Renewed(now, now, lease)
        : input;
  }

  private static Set<NodeId> everybody(EtcdMachineState state) {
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

  private EtcdMachineState state(EtcdMachineState before, EtcdInput input, EtcdMachineState after) {
    if (is(EtcdRule.FETCH) && after.fetch() instanceof WalFetch.ForProof) {
      return with(after, after.memory(), after.role(), after.due(), WalFetch.NONE);
    }
    if (is(EtcdRule.FIRST_READING) && before.memory().isEmpty()) {
      return withLeaderSeenLongAgo(after);
    }
    if (is(EtcdRule.RENEWAL_CONFIRMED)
        && input instanceof EtcdInput.Renewed
        && after.role() instanceof EtcdRole.Leading(var tenure, _, var renewal, var retake)
        && renewal.isPresent()) {
      return with(
          after,
          after.memory(),
          new EtcdRole.Leading(tenure, renewal.get().until(), renewal, retake),
          after.due(),
          after.fetch());
    }
    return after;
  }

  /** Pretends that a leader was last seen long ago. */
  private static EtcdMachineState withLeaderSeenLongAgo(EtcdMachineState state) {
    var memory = state.memory().map(it -> it.withLeaderSeenAt(LONG_AGO));
    var due = new HashMap<>(state.due());
    due.remove(EtcdCall.LEAD);
    return with(state, memory, state.role(), due, state.fetch());
  }

  private static EtcdMachineState with(
      EtcdMachineState it,
      Optional<EtcdMemory> memory,
      EtcdRole role,
      Map<EtcdCall, Duration> due,
      WalFetch fetch) {
    return new EtcdMachineState(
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
        it.catchUp(),
        fetch);
  }

  private EtcdEffect effect(EtcdEffect effect, EtcdMachine machine) {
    return effect instanceof EtcdEffect.Write(var call, var write)
        ? new EtcdEffect.Write(
            call,
            new EtcdWrite(
                write.conditions().stream().filter(this::isKept).toList(),
                write.changes().stream()
                    .filter(it -> !(dropsSyncKey(write) && it instanceof EtcdChange.PutSync))
                    .filter(it -> !hidesStoppedPrimary(it))
                    .map(it -> dropsHolders(write, machine) ? alone(it) : change(it, machine))
                    .toList()))
        : effect;
  }

  private boolean hidesStoppedPrimary(EtcdChange change) {
    return is(EtcdRule.BOOTSTRAP_POSITION)
        && change instanceof EtcdChange.Announce(var status, _)
        && status.role() == PgRole.DEMOTED;
  }

  private boolean dropsSyncKey(EtcdWrite write) {
    return is(EtcdRule.SET_OF_HEIR)
        && write.changes().stream().anyMatch(EtcdChange.PutLeader.class::isInstance);
  }

  private boolean dropsHolders(EtcdWrite write, EtcdMachine machine) {
    return is(EtcdRule.KEEPS_HOLDERS)
        && machine.timing().mode() == SyncMode.PRIORITY
        && write.changes().stream().anyMatch(EtcdChange.PutLeader.class::isInstance);
  }

  private static EtcdChange alone(EtcdChange change) {
    return change instanceof EtcdChange.PutSync(var key)
        ? new EtcdChange.PutSync(new SyncKey(key.leader(), Set.of(), 0))
        : change;
  }

  private boolean isKept(Condition condition) {
    return switch (condition) {
      case Condition.Unmodified(var key, _) ->
          key != EtcdKey.STATUS || !is(EtcdRule.STATUS_UNCHANGED);
      case Condition.LedBy _, Condition.LedUnder _, Condition.LedSince _ ->
          !is(EtcdRule.OWN_LEADERSHIP);
    };
  }

  private EtcdChange change(EtcdChange change, EtcdMachine machine) {
    if (!(change instanceof EtcdChange.PutStatus(var status))) {
      return change;
    }
    var lease =
        is(EtcdRule.TOLD_LEASE)
            ? status.lease().map(it -> it.isZero() ? it : machine.timing().ttl())
            : status.lease();
    var timeline = is(EtcdRule.TOLD_TIMELINE) ? Optional.<Integer>empty() : status.timeline();
    return new EtcdChange.PutStatus(
        new StatusKey(
            status.end(),
            status.slots(),
            status.retained(),
            lease,
            timeline,
            is(EtcdRule.TOLD_UNBOUND) ? Optional.empty() : status.unbound(),
            status.reason(),
            status.site()));
  }
}
