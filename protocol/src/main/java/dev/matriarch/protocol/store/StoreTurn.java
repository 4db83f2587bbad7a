package dev.matriarch.protocol.store;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.Announced;
import dev.matriarch.protocol.store.state.CatchUp;
import dev.matriarch.protocol.store.state.FailsafeState;
import dev.matriarch.protocol.store.state.HeldLease;
import dev.matriarch.protocol.store.state.PauseState;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRequest;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import dev.matriarch.protocol.store.state.StoreStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The mutable copy of a {@link StoreState} during one step, and the effects collected so far. */
final class StoreTurn {
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  final StoreMachine machine;
  final Duration now;
  final Set<StoreCall> calls = EnumSet.noneOf(StoreCall.class);
  final List<StoreRequest> requests;

  /** The earliest time for the next call of each kind. */
  private final Map<StoreCall, Duration> due = new EnumMap<>(StoreCall.class);

  LocalPostgres local;
  Optional<MemberStatus> ownStatus;
  Optional<Announced> announced;
  Optional<StoreMemory> memory;
  Optional<HeldLease> lease;
  StoreRole role;
  long revision;
  boolean outdated;
  String because;
  boolean etcdUnreachable;
  long endedRequest;
  FailsafeState failsafe;
  PauseState pause;
  CatchUp catchUp;

  private final List<StoreEffect> effects = new ArrayList<>();

  StoreTurn(StoreMachine machine, StoreState before, Duration now) {
    this.machine = machine;
    this.now = now;
    calls.addAll(before.calls());
    requests = new ArrayList<>(before.requests());
    local = before.local();
    ownStatus = before.ownStatus();
    announced = before.announced();
    memory = before.memory();
    lease = before.lease();
    role = before.role();
    due.putAll(before.due());
    revision = before.revision();
    outdated = before.outdated();
    because = before.because();
    etcdUnreachable = before.etcdUnreachable();
    endedRequest = before.endedRequest();
    failsafe = before.failsafe();
    pause = before.pause();
    catchUp = before.catchUp();
  }

  NodeId self() {
    return machine.self();
  }

  StoreTiming timing() {
    return machine.timing();
  }

  Optional<StoreKeys> keys() {
    return memory.map(StoreMemory::keys);
  }

  /** Whether the keys include this member's last successful write. */
  boolean isUpToDate() {
    return !outdated && keys().filter(it -> it.revision() >= revision).isPresent();
  }

  /** Records a write at revision {@code at}, which makes older reads stale. */
  void wrote(long at) {
    revision = Math.max(revision, at);
    outdated = false;
  }

  /** The leader's key, if it has this node's name. */
  Optional<LeaderKey> ownKey() {
    return keys().flatMap(StoreKeys::leader).filter(it -> it.name().equals(self().value()));
  }

  LeaderKey leaderKey(StoreRole.Tenure tenure) {
    return new LeaderKey(self().value(), tenure.lease(), tenure.created());
  }

  /** Transaction conditions that hold only during this leadership. */
  List<StoreWrite.Condition> leaderConditions(StoreRole.Tenure tenure) {
    return leaderConditions(leaderKey(tenure));
  }

  List<StoreWrite.Condition> leaderConditions(LeaderKey key) {
    return List.of(
        new StoreWrite.Condition.LedBy(key.name()),
        new StoreWrite.Condition.LedUnder(key.lease()),
        new StoreWrite.Condition.LedSince(key.created()));
  }

  /** The lease ID of this member's leadership, or 0 if it is not the leader. */
  long leaderLease() {
    return role instanceof StoreRole.Leading leading ? leading.tenure().lease() : 0;
  }

  boolean reached(Duration time) {
    return now.compareTo(time) >= 0;
  }

  /** Whether a call of this kind may begin. */
  boolean isDue(StoreCall call) {
    return !calls.contains(call) && reached(due.getOrDefault(call, Duration.ZERO));
  }

  Duration dueAt(StoreCall call) {
    return due.getOrDefault(call, Duration.ZERO);
  }

  void due(StoreCall call, Duration at) {
    due.put(call, at);
  }

  /** Delays the retry of a failed call, so that a lasting failure causes no busy loop. */
  void retryLater(StoreCall call) {
    due(call, now.plus(RETRY_DELAY));
  }

  /** Schedules an immediate read. */
  void readNow() {
    due(StoreCall.READ, now);
  }

  /** Starts a call. No other call of this kind may be in progress. */
  void call(StoreCall call, StoreEffect effect) {
    if (!calls.add(call)) {
      throw new IllegalStateException(call + " is under way");
    }
    effects.add(effect);
  }

  void write(StoreCall call, StoreWrite write) {
    call(call, new StoreEffect.Write(call, write));
  }

  void decided(long id, ElectionEffect.Verdict verdict) {
    effects.add(new StoreEffect.Decided(id, verdict));
  }

  /** Becomes a follower, which does not campaign before {@code notBefore}. */
  void follow(Duration notBefore, String why) {
    role = new StoreRole.Following(false);
    due(StoreCall.LEAD, notBefore);
    because = why;
  }

  StoreStep end() {
    return new StoreStep(
        new StoreState(
            local,
            ownStatus,
            announced,
            memory,
            lease,
            role,
            calls,
            due,
            revision,
            outdated,
            because,
            requests,
            etcdUnreachable,
            failsafe,
            pause,
            endedRequest,
            catchUp),
        effects);
  }
}
