package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.state.Announced;
import dev.matriarch.protocol.etcd.state.CatchUp;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRequest;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.EtcdStep;
import dev.matriarch.protocol.etcd.state.FailsafeState;
import dev.matriarch.protocol.etcd.state.HeldLease;
import dev.matriarch.protocol.etcd.state.PauseState;
import dev.matriarch.protocol.etcd.state.WalFetch;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The mutable copy of a {@link EtcdMachineState} during one step, and the effects collected so far.
 */
final class EtcdTurn {
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  final EtcdMachine machine;
  final Duration now;
  final Set<EtcdCall> calls = EnumSet.noneOf(EtcdCall.class);
  final List<EtcdRequest> requests;

  /** The earliest time for the next call of each kind. */
  private final Map<EtcdCall, Duration> due = new EnumMap<>(EtcdCall.class);

  LocalPostgres local;
  Optional<MemberStatus> ownStatus;
  Optional<Announced> announced;
  Optional<EtcdMemory> memory;
  Optional<HeldLease> lease;
  EtcdRole role;
  long revision;
  boolean outdated;
  String because;
  boolean etcdUnreachable;
  long endedRequest;
  FailsafeState failsafe;
  PauseState pause;
  CatchUp catchUp;
  WalFetch fetch;

  private final List<EtcdEffect> effects = new ArrayList<>();

  EtcdTurn(EtcdMachine machine, EtcdMachineState before, Duration now) {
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
    fetch = before.fetch();
  }

  NodeId self() {
    return machine.self();
  }

  EtcdTiming timing() {
    return machine.timing();
  }

  Optional<EtcdKeys> keys() {
    return memory.map(EtcdMemory::keys);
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
    return keys().flatMap(EtcdKeys::leader).filter(it -> it.name().equals(self().value()));
  }

  LeaderKey leaderKey(EtcdRole.Tenure tenure) {
    return new LeaderKey(self().value(), tenure.lease(), tenure.created());
  }

  /** Transaction conditions that hold only during this leadership. */
  List<EtcdWrite.Condition> leaderConditions(EtcdRole.Tenure tenure) {
    return leaderConditions(leaderKey(tenure));
  }

  List<EtcdWrite.Condition> leaderConditions(LeaderKey key) {
    return List.of(
        new EtcdWrite.Condition.LedBy(key.name()),
        new EtcdWrite.Condition.LedUnder(key.lease()),
        new EtcdWrite.Condition.LedSince(key.created()));
  }

  /** The lease ID of this member's leadership, or 0 if it is not the leader. */
  long leaderLease() {
    return role instanceof EtcdRole.Leading leading ? leading.tenure().lease() : 0;
  }

  boolean reached(Duration time) {
    return now.compareTo(time) >= 0;
  }

  /** Whether a call of this kind may begin. */
  boolean isDue(EtcdCall call) {
    return !calls.contains(call) && reached(due.getOrDefault(call, Duration.ZERO));
  }

  Duration dueAt(EtcdCall call) {
    return due.getOrDefault(call, Duration.ZERO);
  }

  void due(EtcdCall call, Duration at) {
    due.put(call, at);
  }

  /** Delays the retry of a failed call, so that a lasting failure causes no busy loop. */
  void retryLater(EtcdCall call) {
    due(call, now.plus(RETRY_DELAY));
  }

  /** Schedules an immediate read. */
  void readNow() {
    due(EtcdCall.READ, now);
  }

  /** Starts a call. No other call of this kind may be in progress. */
  void call(EtcdCall call, EtcdEffect effect) {
    if (!calls.add(call)) {
      throw new IllegalStateException(call + " is under way");
    }
    effects.add(effect);
  }

  void write(EtcdCall call, EtcdWrite write) {
    call(call, new EtcdEffect.Write(call, write));
  }

  void decided(long id, ElectionEffect.Verdict verdict) {
    effects.add(new EtcdEffect.Decided(id, verdict));
  }

  /** Becomes a follower, which does not campaign before {@code notBefore}. */
  void follow(Duration notBefore, String why) {
    role = new EtcdRole.Following(false);
    due(EtcdCall.LEAD, notBefore);
    because = why;
  }

  EtcdStep end() {
    return new EtcdStep(
        new EtcdMachineState(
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
            catchUp,
            fetch),
        effects);
  }
}
