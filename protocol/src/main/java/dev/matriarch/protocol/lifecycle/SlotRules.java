package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.SlotWatch;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotCopies;
import dev.matriarch.protocol.slot.SlotOverview;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.SlotReport;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** What logical replication slots change about a node's settings and its candidacy. */
final class SlotRules {
  /** A preferred member needs less than this to win an election. */
  private static final Duration HEAD_START = Duration.ofSeconds(2);

  /** A lost slot cannot be repaired, so its holder gets time for a split vote or a slow fence. */
  private static final Duration AWAITS_HOLDER = Duration.ofSeconds(15);

  private SlotRules() {}

  /** Before each decision. */
  static void advance(NodeTurn turn) {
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
    var yieldsUntil =
        node.leader().isPresent()
            ? Optional.<Duration>empty()
            : watch.yieldsUntil().or(() -> Optional.of(endOfHeadStart(turn, node)));
    // A member reports no slots for a moment after each operation, such as an election's fence.
    var isCalm =
        node.leader().isPresent()
            && !node.election().view().needsPosition()
            && node.postgres().observed().isPresent()
            && watch.holders().stream()
                .flatMap(it -> node.members().of(it).stream())
                .noneMatch(it -> it.state() == PgState.RUNNING && it.slots().isEmpty());
    var holders = isCalm ? holders(node, copies) : watch.holders();
    var awaitsHolderUntil = Optional.<Duration>empty();
    if (yieldsUntil.filter(turn::hasCome).isPresent()) {
      // By now a running member has reported its state after the failure. A holder is ruled out for
      // good, because a status that keeps changing must not restart the wait.
      holders =
          holders.stream()
              .filter(
                  it -> node.members().of(it).filter(status -> isRuledOut(node, status)).isEmpty())
              .collect(Collectors.toSet());
    }
    if (yieldsUntil.isPresent()
        && holders.stream().anyMatch(it -> node.members().of(it).isPresent())) {
      var from = Collections.max(List.of(turn.now, yieldsUntil.get()));
      awaitsHolderUntil =
          Optional.of(watch.awaitsHolderUntil().orElse(from.plus(turn.scaled(AWAITS_HOLDER))));
    }
    turn.slots =
        new SlotWatch(
            copies,
            copying,
            isCalm ? isOutranked(node, copies) : watch.isOutranked(),
            yieldsUntil,
            holders,
            awaitsHolderUntil);
    if (!turn.dynamic.slots().copying().equals(copying)) {
      turn.dynamic = turn.dynamic.with(turn.dynamic.slots().with(copying));
    }
  }

  /**
   * The head start begins when an election can. In asynchronous mode that is when the lease has
   * expired; with etcd each member waits for that by its own last read.
   */
  static Duration endOfHeadStart(NodeTurn turn, NodeState node) {
    var end = turn.after(HEAD_START);
    if (node.record().filter(ClusterRecord::isElected).isEmpty()) {
      return end.plus(node.dynamic().loopWait());
    }
    return end.plus(node.isSynchronous() ? untilSuspected(node, turn.now) : node.dynamic().ttl());
  }

  /** A probe may show this member that the leader is gone while the others await the timeout. */
  private static Duration untilSuspected(NodeState node, Duration now) {
    return node.election()
        .view()
        .overdueSince()
        .map(it -> it.plus(node.dynamic().detection().suspicion()).minus(now))
        .filter(Duration::isPositive)
        .orElse(Duration.ZERO);
  }

  private static boolean hasLogicalSlots(NodeState node) {
    return hasLogical(node.postgres().status().map(InstanceStatus::slots))
        || hasLogical(node.leaderStatus().flatMap(MemberStatus::slots).map(SlotReport::slots));
  }

  private static boolean hasLogical(Optional<List<ReplicationSlot>> slots) {
    return slots.filter(all -> all.stream().anyMatch(it -> !it.isPhysical())).isPresent();
  }

  /**
   * Whether this standby is no candidate for now, because another {@linkplain
   * MemberStatus#isPreferredTo is preferred}. That holds under a leader too: an election may begin
   * before this node could report a change. A leader that steps down has chosen its successor
   * already.
   */
  static boolean yields(NodeState node, Duration now) {
    var view = node.election().view();
    return node.slots().isOutranked()
        && !node.holdsLease()
        && !node.slots().hasWaited(now)
        && view.departure().filter(Departure::released).isEmpty()
        && !view.successorAwaitsWal()
        && !node.isNamedSuccessor();
  }

  private static boolean isOutranked(NodeState node, SlotCopies copies) {
    var own = ready(node, copies);
    var duties = DutyRules.of(node);
    for (var other : node.members().all().values()) {
      if (!other.node().equals(node.self()) && other.isPreferredTo(own, duties)) {
        return !node.holdsLease();
      }
    }
    return false;
  }

  private static Set<NodeId> holders(NodeState node, SlotCopies copies) {
    var own = ready(node, copies);
    var holders = new HashSet<NodeId>();
    for (var other : node.members().all().values()) {
      if (other.couldKeepMoreSlots(own) && !other.node().equals(node.self())) {
        holders.add(other.node());
      }
    }
    return holders;
  }

  /** Whether a holder cannot win, or would save no slot. What it does not report counts for it. */
  private static boolean isRuledOut(NodeState node, MemberStatus holder) {
    var own = ready(node, node.slots().copies());
    return !holder.tags().mayLead()
        || holder.slots().filter(it -> own.containsAll(it.ready())).isPresent()
        || node.postgres()
            .standby()
            .flatMap(
                standby -> holder.newest().map(it -> standby.position().lsn().bytes() - it.bytes()))
            .filter(it -> it > toleratedLag(node))
            .isPresent();
  }

  /** Only the built-in election lets a member win with less WAL, or fetch what it is missing. */
  private static long toleratedLag(NodeState node) {
    if (node.record().filter(ClusterRecord::isElected).isEmpty()) {
      return 0;
    }
    return node.isSynchronous() ? Long.MAX_VALUE : node.dynamic().maximumLagOnFailoverBytes();
  }

  /** The logical slots of a primary that standbys should have a copy of. */
  static Set<String> keptLogical(NodeState node) {
    return node.postgres().status().map(InstanceStatus::slots).orElse(List.of()).stream()
        .filter(it -> node.postgres().primary().isPresent() && !it.isPhysical() && it.isUsable())
        .filter(it -> SlotOverview.whyNotKept(it, node.dynamic(), Set.of()).isEmpty())
        .map(ReplicationSlot::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  static Optional<SlotReport> report(NodeState node) {
    return node.postgres()
        .status()
        .map(it -> new SlotReport(limited(node, it.slots()), ready(node, node.slots().copies())));
  }

  /** For operators: the slot, the agent's or a user's, whose WAL is filling the local disk. */
  static Optional<String> problem(NodeState node) {
    var end = StandbyProvisions.walEnd(node).orElse(Lsn.ZERO);
    var space = node.writes().disk().space();
    return node.postgres().status().map(InstanceStatus::slots).orElse(List.of()).stream()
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
    var configured = node.dynamic().slots().logical();
    return slots.stream()
        .sorted(
            Comparator.comparing(
                it -> !(it.isPhysical() || it.hasFailover() || configured.containsKey(it.name()))))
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
