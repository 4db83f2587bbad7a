package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.postgres.WalSpace;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.Rebuilding;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Member a of the cluster a, b, c. It is the primary, or a standby of the leader b. */
public final class SlotScene {
  static final NodeId A = new NodeId("a");
  static final NodeId B = new NodeId("b");
  static final NodeId C = new NodeId("c");
  static final int REPLAYED = 50;

  SlotView.Place place = SlotView.Place.STANDBY;
  Tags tags = Tags.NONE;
  SlotSettings settings = SlotSettings.DEFAULT;
  Set<String> awaited = Set.of();
  List<ReplicationSlot> existing = List.of();
  Optional<MemberStatus> leader = Optional.empty();
  boolean streams = true;
  boolean paused;
  Set<String> used = Set.of();
  Optional<WalSpace> space = Optional.empty();
  final Map<NodeId, MemberStatus> reachable = new TreeMap<>();
  final SortedMap<NodeId, SlotView.Peer> peers = new TreeMap<>();

  private SlotScene() {
    List.of(B, C)
        .forEach(it -> peers.put(it, new SlotView.Peer(false, Tags.NONE, Optional.empty())));
  }

  static SlotScene primary(ReplicationSlot... existing) {
    var scene = new SlotScene().has(existing);
    scene.place = SlotView.Place.PRIMARY;
    return scene;
  }

  static SlotScene standby(ReplicationSlot... ofLeader) {
    return new SlotScene()
        .ledBy(status(B, PgRole.PRIMARY, 1, Tags.NONE, report(Set.of(), ofLeader)));
  }

  SlotScene ledBy(MemberStatus status) {
    leader = Optional.of(status);
    return hears(status);
  }

  SlotScene hears(MemberStatus status) {
    reachable.put(status.node(), status);
    peers.put(status.node(), new SlotView.Peer(false, status.tags(), Optional.of(status)));
    return this;
  }

  SlotScene has(ReplicationSlot... slots) {
    existing = List.of(slots);
    return this;
  }

  /** With the permanent logical slot {@code cdc}. */
  SlotScene defines(boolean created) {
    settings = settings(created);
    return this;
  }

  static SlotSettings settings(boolean created) {
    var logical =
        new TreeMap<>(Map.of("cdc", new SlotSettings.Logical("shop", "pgoutput", created)));
    return new SlotSettings(new TreeSet<>(), logical, List.of(), true, SlotSettings.Copying.NONE);
  }

  SlotView view() {
    return new SlotView(
        A,
        tags,
        place,
        DrivenNode.settings(Map.of()).with(settings),
        peers,
        leader,
        awaited,
        existing,
        Optional.of(megabytes(REPLAYED)).filter(_ -> place != SlotView.Place.PRIMARY),
        streams,
        paused,
        reachable,
        Optional.of(megabytes(REPLAYED)),
        space,
        used);
  }

  static Lsn megabytes(long count) {
    return new Lsn(count << 20);
  }

  static ReplicationSlot idle(String name, int at) {
    return ReplicationSlot.physical(name, Optional.of(megabytes(at)));
  }

  static ReplicationSlot inUse(String name, int at) {
    return physical(name, at, true, Optional.empty());
  }

  static ReplicationSlot physical(String name, int at, boolean active, Optional<Long> catalogXmin) {
    return new ReplicationSlot(
        name,
        active,
        false,
        Optional.of(megabytes(at)),
        false,
        Optional.of(7).filter(_ -> active),
        catalogXmin.isPresent(),
        catalogXmin,
        false,
        Optional.empty());
  }

  /** The slot {@code cdc}. */
  public static ReplicationSlot logical(
      int confirmed, long catalogXmin, boolean failover, boolean synced) {
    return logical(confirmed, catalogXmin, failover, synced, Optional.of(false));
  }

  public static ReplicationSlot logical(
      int confirmed,
      long catalogXmin,
      boolean failover,
      boolean synced,
      Optional<Boolean> twoPhase) {
    var at = Optional.of(megabytes(confirmed));
    var decoding = new ReplicationSlot.Decoding("shop", "pgoutput", failover, synced, at, twoPhase);
    return new ReplicationSlot(
        "cdc",
        false,
        false,
        at,
        false,
        Optional.empty(),
        true,
        Optional.of(catalogXmin),
        false,
        Optional.of(decoding));
  }

  static ReplicationSlot with(ReplicationSlot slot, boolean temporary, boolean lost) {
    return new ReplicationSlot(
        slot.name(),
        slot.active(),
        temporary,
        slot.restartLsn(),
        lost,
        slot.sender(),
        slot.holdsRows(),
        slot.catalogXmin(),
        slot.awaited(),
        slot.decoding());
  }

  static ReplicationSlot expiring(ReplicationSlot slot) {
    return new ReplicationSlot(
        slot.name(),
        false,
        false,
        slot.restartLsn(),
        false,
        Optional.empty(),
        slot.holdsRows(),
        slot.catalogXmin(),
        false,
        slot.decoding(),
        true);
  }

  /** A standby whose leader has more slots than its report can list. */
  static SlotScene standbyOfCrowdedLeader() {
    return standby(
        IntStream.range(0, SlotReport.SLOTS_MAX)
            .mapToObj(it -> idle("other" + it, 1))
            .toArray(ReplicationSlot[]::new));
  }

  static Optional<SlotReport> report(Set<String> ready, ReplicationSlot... slots) {
    return Optional.of(new SlotReport(List.of(slots), ready));
  }

  /** A streaming standby on which these logical slots are ready. */
  public static MemberStatus holder(NodeId node, String... ready) {
    return status(node, PgRole.REPLICA, 1, Tags.NONE, report(Set.of(ready)));
  }

  static MemberStatus status(
      NodeId node, PgRole role, int timeline, Tags tags, Optional<SlotReport> slots) {
    return member(node, REPLAYED)
        .running(role, timeline)
        .tags(tags)
        .slots(slots)
        .replication(Optional.of("streaming").filter(_ -> role == PgRole.REPLICA))
        .build();
  }

  /** Member c, which does not stream. */
  static MemberStatus notStreaming(
      Optional<String> state, Optional<Rebuilding> rebuilding, int replayed) {
    return member(C, replayed).replication(state).rebuilding(rebuilding).build();
  }

  private static StatusBuilder member(NodeId node, int replayed) {
    return StatusBuilder.standby(node, megabytes(replayed).bytes())
        .postgres(Optional.of(new Endpoint(node.value(), 5432)))
        .ability(Optional.of(Ability.FREE));
  }
}
