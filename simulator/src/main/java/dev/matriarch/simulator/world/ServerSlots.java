package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.sync.StandbyProvisions;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.AwaitedSlots;
import dev.matriarch.protocol.slot.LogicalPlan;
import dev.matriarch.protocol.slot.SlotExpiry;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.slot.SlotView;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.SlotMark;
import dev.matriarch.simulator.mutation.Mutation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** The replication slots of one PostgreSQL, and the agent's work on them. */
final class ServerSlots {
  static final String LOGICAL = "cdc";

  /** The agent advances slots by the megabyte, and simulated WAL grows by the byte. */
  private static final int SCALE_BITS = 20;

  private static final long PLAN_EVERY_US = 400_000;
  private static final long UNRESERVED = -1;

  /** During the faults, the plan sees this disk for the last quarter of each period. */
  private static final WalSpace FULL = new WalSpace(0, 1 << SCALE_BITS);

  private static final long FULL_EVERY_US = 8_000_000;

  /** The state of the logical slot on one server. */
  enum Logical {
    ABSENT,
    ORIGINAL,
    /** A copy that a promotion or a restart removes. */
    TEMPORARY,
    SYNCED
  }

  Logical logical = Logical.ABSENT;

  /** Whether PostgreSQL synchronizes the logical slot while this server is a standby. */
  boolean synchronizes = true;

  /** The leader known to this server's agent. */
  Optional<NodeId> leader = Optional.empty();

  private final Host host;
  private final World<?> world;
  private final SortedMap<String, Long> physical = new TreeMap<>();
  private final Map<NodeId, Incarnation> lastUser = new HashMap<>();
  private Set<String> inUse = Set.of();
  private Map<String, Duration> lastWanted = Map.of();
  private Optional<Wal> lastWal = Optional.empty();
  private SlotExpiry expiry = SlotExpiry.NONE;
  private long lastRun;
  private long plannedUs;

  ServerSlots(Host host) {
    this.host = host;
    world = host.world;
  }

  boolean isPrimary() {
    return host.postgres.phase == Postgres.Phase.PRIMARY;
  }

  boolean hasUsableLogical() {
    return logical == Logical.ORIGINAL || logical == Logical.SYNCED;
  }

  /** Catches up with what has happened to the server. */
  void update() {
    var postgres = host.postgres;
    if (lastWal.filter(was -> postgres.wal.filter(was::isPrefixOf).isPresent()).isEmpty()) {
      physical.clear(); // rewound, cloned or wiped
      logical = Logical.ABSENT;
    }
    if (lastRun != postgres.run() && logical == Logical.TEMPORARY) {
      logical = Logical.ABSENT;
    }
    lastWal = postgres.wal;
    lastRun = postgres.run();
    inUse = new HashSet<>();
    for (var standby : postgres.replication.connected()) {
      var name = SlotNames.of(standby.identity().node());
      var confirmed = postgres.replication.confirmedBy(standby.identity());
      inUse.add(name);
      if (isPrimary() && confirmed > 0) {
        physical.replace(name, confirmed);
        lastUser.put(standby.identity().node(), standby.identity());
      }
    }
  }

  /** One cycle of PostgreSQL's slot synchronization. */
  void synchronizeWith(ServerSlots primary) {
    if (logical != Logical.ORIGINAL) {
      logical =
          !primary.hasUsableLogical() || !synchronizes
              ? Logical.ABSENT
              : logical == Logical.ABSENT ? Logical.TEMPORARY : Logical.SYNCED;
    }
  }

  /** As an operator would, or as {@code max_slot_wal_keep_size} does in effect. */
  void dropIdleSlots() {
    physical.keySet().retainAll(inUse);
  }

  /** The position of a physical slot; negative if it is missing or has none. */
  long position(String name) {
    return physical.getOrDefault(name, UNRESERVED);
  }

  /**
   * The position up to which PostgreSQL lets a logical consumer read under this value.
   *
   * <p>A slot belongs to a member, not to its data directory. What a member confirms under a new ID
   * while its old one is still named is outside the guarantee, and is not counted here.
   */
  long confirmed(StandbyNames names) {
    var limit =
        AwaitedSlots.of(names).stream().mapToLong(this::position).reduce(Long.MAX_VALUE, Math::min);
    for (var name : names.names()) {
      var named = IncarnationName.parse(name);
      if (named.filter(it -> !it.equals(lastUser.getOrDefault(it.node(), it))).isPresent()) {
        limit = Math.min(limit, host.postgres.replication.confirmedBy(named.get()));
      }
    }
    return limit;
  }

  List<ReplicationSlot> observed() {
    update();
    var slots = new ArrayList<ReplicationSlot>();
    physical.forEach((name, at) ->
        slots.add(
            slot(
                name,
                inUse.contains(name),
                Optional.of(at).filter(it -> it >= 0).map(ServerSlots::scaled),
                Optional.empty())));
    var isHidden =
        world.mutation == Mutation.SLOT_COPIES_IGNORED && logical == Logical.SYNCED && !isPrimary();
    if (logical != Logical.ABSENT && !isHidden) {
      var start = Optional.of(Lsn.ZERO);
      var decoding =
          new ReplicationSlot.Decoding(
              "", "", true, logical != Logical.ORIGINAL, start, Optional.empty());
      slots.add(slot(LOGICAL, false, start, Optional.of(decoding)));
    }
    return slots;
  }

  private ReplicationSlot slot(
      String name,
      boolean active,
      Optional<Lsn> restart,
      Optional<ReplicationSlot.Decoding> decoding) {
    var temporary = decoding.isPresent() && logical == Logical.TEMPORARY;
    return new ReplicationSlot(
        name,
        active,
        temporary,
        restart,
        false,
        Optional.of(1).filter(_ -> active),
        false,
        Optional.empty(),
        false,
        decoding);
  }

  private static Lsn scaled(long position) {
    return new Lsn(position << SCALE_BITS);
  }

  /**
   * Plans on what the agent last saw, and acts on the server as it is now.
   *
   * @param created whether the cluster record marks the logical slot as created
   * @return whether the agent has created the logical slot
   */
  boolean keep(NodeState node, boolean created) {
    leader = node.leader();
    var leads =
        node.holdsLease()
            && node.postgres().primary().filter(it -> it.timeline() == node.timeline()).isPresent();
    if (world.time.nowUs() - plannedUs < PLAN_EVERY_US
        || !host.postgres.runs()
        || !(leads || node.postgres().standby().isPresent())) {
      return false;
    }
    plannedUs = world.time.nowUs();
    update();
    var view = view(node, created);
    expiry = expiry.next(view, host.now());
    var plan = SlotPlan.of(view, expiry, lastWanted, host.now());
    lastWanted = plan.lastWanted();
    plan.steps().forEach(this::take);
    var before = logical;
    LogicalPlan.of(view, Set.of()).steps().forEach(this::take);
    return before == Logical.ABSENT && logical == Logical.ORIGINAL;
  }

  private void take(SlotPlan.Step step) {
    switch (step) {
      case SlotPlan.Step.Create(var name, var reserves) ->
          physical.putIfAbsent(name, start(reserves));
      case SlotPlan.Step.Disconnect(var name, _) -> {
        world.marks.reached(SlotMark.SENDER_TERMINATION_PLANNED);
        host.postgres.replication.connected().stream()
            .filter(it -> SlotNames.of(it.identity().node()).equals(name))
            .forEach(Replication::disconnect);
      }
      case SlotPlan.Step.Drop(var name) -> {
        if (!inUse.contains(name)) {
          physical.remove(name);
        }
      }
      case SlotPlan.Step.Advance(var name, var to, var onStandby) -> {
        if (!inUse.contains(name) && onStandby != isPrimary()) {
          physical.computeIfPresent(name, (_, at) -> Math.max(at, to.bytes() >>> SCALE_BITS));
        }
      }
    }
  }

  /** A slot starts at the last checkpoint: on a primary that may be now, on a standby it is old. */
  private long start(boolean reservesOnPrimary) {
    if (!isPrimary()) {
      return 0;
    }
    var reserves = reservesOnPrimary || world.mutation == Mutation.AWAITED_SLOT_RESERVES_WAL;
    return reserves ? host.postgres.wal.orElseThrow().end() : UNRESERVED;
  }

  private void take(LogicalPlan.Step step) {
    logical =
        switch (step) {
          case LogicalPlan.Step.Create _ ->
              isPrimary() && logical == Logical.ABSENT ? Logical.ORIGINAL : logical;
          case LogicalPlan.Step.Drop _ ->
              !isPrimary() && logical == Logical.ORIGINAL ? Logical.ABSENT : logical;
          case LogicalPlan.Step.LogSnapshot _ -> logical;
          case LogicalPlan.Step.Advance _ ->
              throw new IllegalStateException("not a file copy: " + step);
        };
  }

  /** The agent's view, with the definition of the logical slot. */
  private SlotView view(NodeState node, boolean created) {
    var view = StandbyProvisions.slotView(node);
    var logical = new TreeMap<>(Map.of(LOGICAL, new SlotSettings.Logical("", "", created)));
    var settings =
        view.settings()
            .with(
                new SlotSettings(
                    new TreeSet<>(), logical, List.of(), true, SlotSettings.Copying.NONE));
    return new SlotView(
        view.self(),
        view.tags(),
        view.place(),
        settings,
        view.peers(),
        view.leader(),
        view.awaited(),
        view.existing(),
        view.replayed().map(it -> scaled(it.bytes())),
        view.streams(),
        view.paused(),
        view.reachable(),
        view.end().map(it -> scaled(it.bytes())),
        Optional.of(FULL)
            .filter(_ -> world.injectsFaults && plannedUs % FULL_EVERY_US > FULL_EVERY_US * 3 / 4),
        Set.of());
  }
}
