package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.SlotWatch;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.ArchiveRetention;
import dev.matriarch.protocol.slot.SlotCopies;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.slot.SlotUse;
import dev.matriarch.protocol.slot.UnlistedSlots;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.SlotReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What logical replication slots change about a node's settings and its status. */
public final class SlotRules {
  private static final long LEFT_BEHIND_BYTES = 1L << 30;

  private SlotRules() {}

  /** Before each decision. */
  public static void advance(NodeTurn turn) {
    var node = turn.node();
    var watch = turn.slots;
    var copies = SlotCopies.NONE;
    var copying = SlotSettings.Copying.NONE;
    if (!turn.member.witness() && (!watch.copying().equals(copying) || hasLogicalSlots(node))) {
      var view = StandbyProvisions.slotView(node);
      var observed = node.postgres().status().isPresent();
      copies = observed ? watch.copies().next(view) : watch.copies();
      copying = SlotCopies.copying(view, observed, watch.copying());
    }
    turn.slots = new SlotWatch(copies, copying, use(node, turn.now));
    if (!turn.dynamic.slots().copying().equals(copying)) {
      turn.dynamic = turn.dynamic.with(turn.dynamic.slots().with(copying));
    }
  }

  /** A switchover can end before the next observation would show a slot that was just used. */
  public static void listed(NodeTurn turn, List<ReplicationSlot> slots) {
    var look = turn.postgres.observed().filter(_ -> turn.postgres.primary().isPresent());
    if (look.isPresent() && look.get().seen() instanceof Observation.Seen.Up(var status, var low)) {
      var seen = new Observation.Seen.Up(status.withLogicalSlotsOf(slots), low);
      turn.postgres = turn.postgres.with(Optional.of(look.get().with(seen)));
      turn.slots =
          new SlotWatch(turn.slots.copies(), turn.slots.copying(), use(turn.node(), turn.now));
    }
  }

  private static SlotUse use(NodeState node, Duration now) {
    var before = node.slots().use();
    if (node.postgres().primary().isPresent()) {
      var slots = node.postgres().status().orElseThrow().slots();
      return before.next(slots, true, StandbyProvisions.walEnd(node).orElseThrow(), now);
    }
    return node.leaderStatus()
        .filter(it -> it.role() == PgRole.PRIMARY && it.newest().isPresent())
        .flatMap(leader ->
            leader
                .slots()
                .map(it ->
                    before.next(it.slots(), it.isComplete(), leader.newest().orElseThrow(), now)))
        .orElse(before);
  }

  private static UnlistedSlots unlisted(NodeState node) {
    return UnlistedSlots.of(
        node.dynamic().slots(), node.members().all().values(), node.slots().use().used());
  }

  private static boolean hasLogicalSlots(NodeState node) {
    return hasLogical(node.postgres().status().map(InstanceStatus::slots))
        || hasLogical(node.leaderStatus().flatMap(MemberStatus::slots).map(SlotReport::slots));
  }

  private static boolean hasLogical(Optional<List<ReplicationSlot>> slots) {
    return slots.filter(all -> all.stream().anyMatch(it -> !it.isPhysical())).isPresent();
  }

  /** The logical slots of a primary that standbys should have a copy of. */
  public static Set<String> keptLogical(NodeState node) {
    var unlisted = unlisted(node);
    return node.postgres().status().map(InstanceStatus::slots).orElse(List.of()).stream()
        .filter(it -> node.postgres().primary().isPresent() && !it.isPhysical() && it.isUsable())
        .filter(it -> SlotOverview.whyNotKept(it, node.dynamic(), Set.of(), unlisted).isEmpty())
        .map(ReplicationSlot::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  public static Optional<SlotReport> report(NodeState node) {
    return node.postgres()
        .status()
        .map(it ->
            new SlotReport(
                limited(node, ArchiveRetention.otherSlots(it.slots())),
                ready(node, node.slots().copies()),
                Optional.of(
                    node.slots().use().used().stream()
                        .limit(SlotReport.SLOTS_MAX)
                        .collect(Collectors.toCollection(TreeSet::new)))));
  }

  public static Stream<Condition> conditions(NodeState node) {
    return Stream.of(
            problem(node).map(ConditionCode.SLOT_RETAINS_WAL::of),
            leftBehind(node),
            unreported(node))
        .flatMap(Optional::stream);
  }

  /** An ignored slot, as on a former primary whose consumer has followed the leader. */
  private static Optional<Condition> leftBehind(NodeState node) {
    var replayed = node.postgres().standby().flatMap(InstanceStatus.Standby::replayed);
    var originals = node.leaderStatus().flatMap(MemberStatus::slots);
    if (replayed.isEmpty() || originals.isEmpty()) {
      return Optional.empty();
    }
    return node.postgres().status().orElseThrow().slots().stream()
        .filter(it -> !it.isPhysical() && !it.active() && !it.isSynced())
        .filter(it -> node.dynamic().slots().ignores(it))
        .filter(own ->
            originals
                .get()
                .find(own.name())
                .map(it -> own.retainedBytes(replayed.get()) - it.retainedBytes(replayed.get()))
                .filter(it -> it > LEFT_BEHIND_BYTES)
                .isPresent())
        .map(ReplicationSlot::name)
        .findFirst()
        .map(it ->
            ConditionCode.SLOT_RETAINS_WAL
                .of(
                    "retains WAL for its replication slot %s, which is over 1 GB behind the leader's"
                        .formatted(it))
                .advise(
                    "If nothing advances it, run on that standby: SELECT pg_drop_replication_slot('%s')"
                        .formatted(it))
                .withSubject(it));
  }

  /** The standbys can neither copy nor advance a slot that the primary's report lacks. */
  private static Optional<Condition> unreported(NodeState node) {
    var slots =
        ArchiveRetention.otherSlots(
            node.postgres().status().map(InstanceStatus::slots).orElse(List.of()));
    if (slots.size() <= SlotReport.SLOTS_MAX || node.postgres().primary().isEmpty()) {
      return Optional.empty();
    }
    var hidden = new TreeSet<>(keptLogical(node));
    slots.stream()
        .map(ReplicationSlot::name)
        .filter(it -> node.dynamic().slots().physical().contains(it))
        .forEach(hidden::add);
    limited(node, slots).forEach(it -> hidden.remove(it.name()));
    return hidden.stream()
        .findFirst()
        .map(first ->
            ConditionCode.SLOT_FAILING
                .of(
                    "has more than %d replication slots to keep, so the standbys do not follow %d of them, such as %s"
                        .formatted(SlotReport.SLOTS_MAX, hidden.size(), first))
                .advise("Drop the slots that are not needed")
                .withSubject("unreported slots"));
  }

  /** For operators: the slot, the agent's or a user's, whose WAL is filling the local disk. */
  static Optional<String> problem(NodeState node) {
    var end = StandbyProvisions.walEnd(node).orElse(Lsn.ZERO);
    var space = node.writes().disk().space();
    var slots = node.postgres().status().map(InstanceStatus::slots).orElse(List.of());
    return ArchiveRetention.otherSlots(slots).stream()
        .max(Comparator.comparingLong(it -> it.retainedBytes(end)))
        .filter(slot -> space.filter(it -> it.isThreatenedBy(slot.retainedBytes(end))).isPresent())
        .map(it ->
            "is running out of disk space, because the replication slot %s retains WAL. Let its consumer catch up, add space, or drop the slot on the primary"
                .formatted(it.name()));
  }

  /** Slots that other members depend on come first. */
  private static List<ReplicationSlot> limited(NodeState node, List<ReplicationSlot> slots) {
    if (slots.size() <= SlotReport.SLOTS_MAX) {
      return slots;
    }
    var settings = node.dynamic().slots();
    var members = node.members().addresses().keySet().stream().map(SlotNames::of).toList();
    var unlisted = unlisted(node);
    return slots.stream()
        .sorted(
            Comparator.comparing((ReplicationSlot it) -> !members.contains(it.name()))
                .thenComparing(
                    it -> !it.hasFailover() && !settings.logical().containsKey(it.name()))
                .thenComparing(it -> !settings.physical().contains(it.name()))
                .thenComparing(it -> !unlisted.wants(it)))
        .limit(SlotReport.SLOTS_MAX)
        .toList();
  }

  private static Set<String> ready(NodeState node, SlotCopies copies) {
    var slots = node.postgres().status().map(InstanceStatus::slots);
    return node.postgres()
        .standby()
        .filter(_ -> hasLogical(slots))
        .flatMap(InstanceStatus.Standby::replayed)
        .<Set<String>>map(it -> copies.ready(slots.orElseThrow(), it))
        .orElse(Set.of());
  }
}
