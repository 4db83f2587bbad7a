package dev.matriarch.protocol.store;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.Announced;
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

/** One step while it is being made: the state so far, and what is to be done about it. */
final class StoreTurn {
  private static final Duration AGAIN = Duration.ofMillis(200);

  final StoreMachine machine;
  final Duration now;
  final Set<StoreCall> calls = EnumSet.noneOf(StoreCall.class);
  final List<StoreRequest> requests;

  /** When the next call of a kind is to begin, or may at the earliest. */
  private final Map<StoreCall, Duration> due = new EnumMap<>(StoreCall.class);

  LocalPostgres local;
  Optional<MemberStatus> own;
  Optional<Announced> announced;
  Optional<StoreMemory> memory;
  Optional<HeldLease> lease;
  StoreRole role;
  long revision;
  boolean outdated;
  String because;
  boolean deaf;
  long wishEnded;
  FailsafeState failsafe;
  PauseState pause;

  private final List<StoreEffect> effects = new ArrayList<>();

  StoreTurn(StoreMachine machine, StoreState before, Duration now) {
    this.machine = machine;
    this.now = now;
    calls.addAll(before.calls());
    requests = new ArrayList<>(before.requests());
    local = before.local();
    own = before.own();
    announced = before.announced();
    memory = before.memory();
    lease = before.lease();
    role = before.role();
    due.putAll(before.due());
    revision = before.revision();
    outdated = before.outdated();
    because = before.because();
    deaf = before.deaf();
    wishEnded = before.wishEnded();
    failsafe = before.failsafe();
    pause = before.pause();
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

  /** Whether the keys were read after this node has written last. */
  boolean isUpToDate() {
    return !outdated && keys().filter(it -> it.revision() >= revision).isPresent();
  }

  /** What is older does not count any more. */
  void wrote(long at) {
    revision = Math.max(revision, at);
    outdated = false;
  }

  /** The leader's key, if it has this node's name. */
  Optional<LeaderKey> ownKey() {
    return keys().flatMap(StoreKeys::leader).filter(it -> it.name().equals(self().value()));
  }

  LeaderKey leaderKey(StoreRole.Reign reign) {
    return new LeaderKey(self().value(), reign.lease(), reign.created());
  }

  /** True of the store only as long as this leadership lasts. */
  List<StoreWrite.Condition> leads(StoreRole.Reign reign) {
    return leads(leaderKey(reign));
  }

  List<StoreWrite.Condition> leads(LeaderKey key) {
    return List.of(
        new StoreWrite.Condition.LedBy(key.name()),
        new StoreWrite.Condition.LedUnder(key.lease()),
        new StoreWrite.Condition.LedSince(key.created()));
  }

  /** The lease of its leadership; 0: it does not lead. */
  long leadsUnder() {
    return role instanceof StoreRole.Leading leading ? leading.reign().lease() : 0;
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

  /** Nobody answered, or not as hoped: not at once again, for that may go on. */
  void again(StoreCall call) {
    due(call, now.plus(AGAIN));
  }

  /** What the keys say may be out of date. */
  void readAnew() {
    due(StoreCall.READ, now);
  }

  /** Begins a call, of whose kind none is under way. */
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

  /** This node does not lead, and stands again in a while. */
  void follow(Duration notBefore, String why) {
    role = new StoreRole.Following(false);
    due(StoreCall.LEAD, notBefore);
    because = why;
  }

  StoreStep end() {
    return new StoreStep(
        new StoreState(
            local, own, announced, memory, lease, role, calls, due, revision, outdated, because,
            requests, deaf, failsafe, pause, wishEnded),
        effects);
  }
}
