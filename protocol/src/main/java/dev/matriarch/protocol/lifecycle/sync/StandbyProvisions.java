package dev.matriarch.protocol.lifecycle.sync;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.commit.SyncProgress;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.slot.AwaitedSlots;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.slot.SlotNeeds;
import dev.matriarch.protocol.slot.SlotView;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncSetting;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The synchronous standby names and the slots that this node provides as primary. */
public final class StandbyProvisions {
  private StandbyProvisions() {}

  /**
   * The value with which this leader's PostgreSQL becomes the primary. A prepared placeholder
   * stays, and is replaced while the standbys connect.
   */
  public static StandbyNames standbyNames(NodeState node) {
    var names = without(node, ProofRules.omitted(node));
    var isHeld = node.readings().sync().state().requested().sameAs(StandbyNames.HOLD);
    var holds =
        names.count() > 0
            ? isHeld
            : node.work().is(Operation.PROMOTE) && CatchUpRules.expectsStandby(node);
    return holds ? StandbyNames.HOLD : names;
  }

  /**
   * The value with which this standby would most likely be promoted. A failed leader gives no
   * proof, and with etcd no member does before the promotion.
   */
  static StandbyNames prepared(NodeState node) {
    var unproven = new HashSet<>(node.syncSet().map(SyncSet::members).orElse(Set.of()));
    if (node.record().filter(ClusterRecord::fetchesWal).isPresent()) {
      unproven.removeIf(it -> !node.election().predecessor().equals(Optional.of(it.node())));
    }
    return without(node, unproven);
  }

  private static StandbyNames without(NodeState node, Set<Incarnation> omitted) {
    return StandbyNames.of(
        node.syncPolicy(node.self()).settingFor(node.syncSet(), omitted), node.self());
  }

  /** The value for a restarted primary, given the one in its configuration files. */
  public static UnaryOperator<StandbyNames> atRestart(NodeState node) {
    var otherwise = standbyNames(node);
    var set = node.syncSet();
    var policy = node.syncPolicy(node.self());
    var me = node.postgres().incarnation().map(it -> new Incarnation(node.self(), it));
    var self = node.self();
    return last ->
        me.filter(
                it -> {
                  var meaning = last.meaning(it);
                  return policy.settingAtRestart(self, set, meaning).equals(meaning)
                      || (policy.mode() == SyncMode.OFF && isOperators(meaning, it));
                })
            .map(_ -> last)
            .orElse(otherwise);
  }

  /**
   * Whether an operator has written the setting. An agent whose data has an ID names standbys by
   * ID, so a plain name is the operator's.
   */
  private static boolean isOperators(SyncSetting setting, Incarnation me) {
    return !me.isOfMember()
        && setting
            .waitsFor()
            .filter(it -> it.members().stream().anyMatch(Incarnation::isOfMember))
            .isPresent();
  }

  /** The slots through which the others will stream. */
  public static SortedSet<String> slots(NodeState node) {
    return SlotNeeds.ofPrimary(slotView(node));
  }

  public static SlotView slotView(NodeState node) {
    var standby = node.postgres().standby().filter(it -> it.timeline() == node.timeline());
    return new SlotView(
        node.self(),
        node.effectiveTags(),
        place(node),
        node.dynamic(),
        peers(node),
        node.leaderStatus()
            .filter(it -> !node.holdsLease() && it.role().leads() && isCurrent(node, it)),
        awaited(node),
        node.postgres().status().map(InstanceStatus::slots).orElse(List.of()),
        standby.flatMap(InstanceStatus.Standby::replayed),
        standby.filter(InstanceStatus.Standby::isStreaming).isPresent(),
        node.isLeftToOperator(),
        node.members().all(),
        walEnd(node),
        node.writes().disk().space(),
        node.slots().use().used());
  }

  static Optional<Lsn> walEnd(NodeState node) {
    return node.postgres()
        .primary()
        .map(InstanceStatus.Primary::flushed)
        .or(() -> node.postgres().standby().flatMap(InstanceStatus.Standby::replayed));
  }

  public static SlotView.Place place(NodeState node) {
    if (node.postgres().primary().isPresent()) {
      return SlotView.Place.PRIMARY;
    }
    if (node.work().becomingPrimaryOn().isPresent()
        || node.orders().fenceFor().filter(it -> it.candidate().equals(node.self())).isPresent()) {
      return SlotView.Place.PROMOTED_NOW;
    }
    if (node.reported().role() == PgRole.STANDBY_LEADER) {
      return SlotView.Place.STANDBY_LEADER;
    }
    return node.isNamedSuccessor() ? SlotView.Place.SUCCESSOR : SlotView.Place.STANDBY;
  }

  private static SortedMap<NodeId, SlotView.Peer> peers(NodeState node) {
    var heard = node.members();
    var members = new TreeSet<>(node.member().configured());
    members.addAll(heard.addresses().keySet()); // with etcd, the file names none
    node.record().ifPresent(it -> members.removeIf(it.memberList()::hasRemoved));
    members.remove(node.self());
    var peers = new TreeMap<NodeId, SlotView.Peer>();
    for (var member : members) {
      peers.put(
          member,
          new SlotView.Peer(
              heard.witnesses().contains(member),
              heard.tags().getOrDefault(member, Tags.NONE),
              heard.of(member).filter(it -> isCurrent(node, it))));
    }
    return peers;
  }

  /**
   * Whether the member is on the cluster's timeline. Positions on another timeline may lie beyond
   * the fork.
   */
  private static boolean isCurrent(NodeState node, MemberStatus member) {
    return member.timeline().equals(Optional.of(node.timeline()));
  }

  /** A proposed set counts too: it may have been chosen already, and is then applied next. */
  private static Set<String> awaited(NodeState node) {
    var names = new TreeSet<String>();
    Stream.of(node.syncSet(), node.sync().proposal().flatMap(SyncProgress.Proposal::set))
        .flatMap(Optional::stream)
        .forEach(set -> set.members().forEach(it -> names.add(SlotNames.of(it.node()))));
    node.readings().sync().state().possible().forEach(it -> names.addAll(AwaitedSlots.of(it)));
    return names;
  }
}
