package dev.matriarch.protocol.sim.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.sim.basis.Dice;
import dev.matriarch.protocol.sim.basis.Trace;
import dev.matriarch.protocol.sim.basis.VirtualTime;
import dev.matriarch.protocol.sim.mark.Marks;
import dev.matriarch.protocol.sim.mark.StoreMark;
import dev.matriarch.protocol.sim.stage.StoreSetup;
import dev.matriarch.protocol.sim.store.mutation.StoreRule;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.state.StoreInput;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** One cluster whose lease a store keeps, and all that happens to it, from one seed. */
final class StoreWorld {
  private static final long HOSTILE_US = 60_000_000;

  final Optional<StoreRule> off;
  final Dice dice;
  final StoreSetup setup;

  /** Whether operators want the cluster to leave the store. */
  final boolean leaves;

  /** Whether the store becomes full once. */
  final boolean fills;

  final VirtualTime time = new VirtualTime();
  final Marks marks = new Marks();
  final Trace trace;
  final StoreService service;
  final StoreReferee referee = new StoreReferee(this);
  boolean hostile = true;

  private final List<StoreHost> hosts = new ArrayList<>();
  private final boolean failsafe;
  private long lastId;
  private long lastBeginning;

  StoreWorld(long seed, Optional<StoreRule> off, Optional<Consumer<String>> listener) {
    this.off = off;
    failsafe = Math.floorMod(seed, 3) == 0;
    dice = new Dice(seed);
    var raceBackoff = Duration.ofSeconds(off.isEmpty() && seed % 7 == 3 ? 2 : 0);
    setup = StoreSetup.drawn(dice, off.isPresent(), mode(seed), raceBackoff);
    leaves = seed % 3 == 0 && setup.patroni() == 0;
    fills =
        setup.patroni() == 0
            && off.map(it -> it == StoreRule.WAIT_AFTER_FULL).orElse(seed % 5 == 2);
    trace = new Trace(time, listener);
    service = new StoreService(this);
    for (var number = 0; number < setup.size(); number++) {
      hosts.add(new StoreHost(this, new NodeId("n" + number), number < setup.patroni()));
    }
  }

  /** One of two is asynchronous. */
  private static SyncMode mode(long seed) {
    return switch ((int) Math.floorMod(seed, 4L)) {
      case 1 -> SyncMode.QUORUM;
      case 3 -> SyncMode.PRIORITY;
      default -> SyncMode.OFF;
    };
  }

  /** Faults for a while; then the world is well, and must become well to its users too. */
  void run() {
    service.begin();
    var faults = new StoreFaults(this);
    faults.begin();
    time.runUntil(HOSTILE_US, referee::check);
    hostile = false;
    faults.end();
    new StoreRecovery(this).awaited();
  }

  List<StoreHost> hosts() {
    return hosts;
  }

  Optional<StoreHost> host(NodeId id) {
    return hosts.stream().filter(it -> it.id.equals(id)).findFirst();
  }

  long nextId() {
    return ++lastId;
  }

  /** Tells two timelines of one number apart. */
  long nextBeginning() {
    return ++lastBeginning;
  }

  // --- the settings, as far as they matter here
  // ---------------------------------------------------

  /** By which a change is known again. */
  static String nameOf(long change) {
    return "c" + change;
  }

  Map<String, Object> founding() {
    return failsafe ? Map.of("n", 0, "failsafe_mode", true) : Map.of("n", 0);
  }

  static Optional<Duration> ttl(Map<String, Object> config) {
    return config.get("ttl") instanceof Long ttl
        ? Optional.of(Duration.ofSeconds(ttl))
        : Optional.empty();
  }

  static boolean isPaused(StoreKeys keys) {
    return ClusterRecord.isPause(keys.config().value().orElse(Map.of()));
  }

  // --- what a walk came to
  // ------------------------------------------------------------------------

  void observed(StoreHost host, StoreState before, StoreInput input, StoreState after) {
    trace.step(host.id, () -> input + " => " + after.role() + " " + after.because());
    switch (before.role()) {
      case StoreRole.Taking(var reign) when after.role() instanceof StoreRole.Leading ->
          elected(host, before, reign);
      case StoreRole.Leading was when after.role() instanceof StoreRole.Leading now -> {
        if (was.reign().created() != now.reign().created()) {
          marks.reached(StoreMark.KEY_TAKEN_AGAIN);
          trace.note(host.id, () -> "takes the key again that the store had lost");
        }
        if (input instanceof StoreInput.Agreed && now.until().compareTo(was.until()) > 0) {
          marks.reached(StoreMark.WENT_ON_WITHOUT_THE_STORE);
          trace.note(host.id, () -> "goes on without the store: all members agree");
        }
        if (input instanceof StoreInput.Confirmed && now.until().compareTo(was.until()) > 0) {
          marks.reached(StoreMark.RENEWED_WHILE_FULL);
        }
        if (was.renewal().isPresent()
            && now.renewal().isEmpty()
            && was.until().equals(now.until())) {
          marks.reached(StoreMark.RENEWAL_NOT_CONFIRMED);
        }
      }
      case StoreRole.Leading _ -> ended(input);
      default -> {}
    }
  }

  private void elected(StoreHost host, StoreState before, StoreRole.Reign reign) {
    if (reign.begun().isEmpty() && before.local().primaryOn().isPresent()) {
      marks.reached(StoreMark.GOES_ON_AFTER_AGENT_RESTART);
      return;
    }
    marks.reached(StoreMark.ELECTED);
    if (referee.commits.any()) {
      marks.reached(StoreMark.SYNCHRONOUS_HEIR);
    }
    var because = reign.begun().map(it -> it.reason()).orElse("a new cluster");
    trace.note(
        host.id, () -> "is elected for timeline %d: %s".formatted(reign.timeline(), because));
    var memory = before.memory().orElseThrow();
    if (because.contains("order")) {
      marks.reached(StoreMark.SUCCESSOR_WON);
    }
    memory
        .led()
        .map(LeaderKey::name)
        .map(NodeId::new)
        .flatMap(this::host)
        .filter(it -> it.agent instanceof PatroniAgent)
        .ifPresent(_ -> marks.reached(StoreMark.TAKEN_OVER_FROM_PATRONI));
  }

  private void ended(StoreInput input) {
    marks.reached(
        switch (input) {
          case StoreInput.GiveUp _ -> StoreMark.RELEASED;
          case StoreInput.Resign _ -> StoreMark.RESIGNED;
          default -> StoreMark.LEASE_ENDED;
        });
  }
}
