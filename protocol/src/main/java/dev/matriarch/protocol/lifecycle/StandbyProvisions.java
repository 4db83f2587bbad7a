package dev.matriarch.protocol.lifecycle;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.slot.SlotPlan;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncSetting;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** The synchronous standby names and the slots that this node provides as primary. */
public final class StandbyProvisions {
  private StandbyProvisions() {}

  /** The standbys for which commits wait under the record. */
  public static StandbyNames standbyNames(NodeState node) {
    var set = node.syncSet();
    return StandbyNames.of(node.syncPolicy(node.self()).settingFor(set), node.self());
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

  /** An agent whose data has an ID names standbys by ID, so a plain name is the operator's. */
  private static boolean isOperators(SyncSetting setting, Incarnation me) {
    return !me.isOfMember()
        && setting
            .waitsFor()
            .filter(it -> it.members().stream().anyMatch(Incarnation::isOfMember))
            .isPresent();
  }

  /** The slots through which the others will stream. */
  public static SortedSet<String> slots(NodeState node) {
    return SlotPlan.ofPrimary(slotMembers(node), node.dynamic().useSlots());
  }

  /** The other members, by the names of their slots. */
  public static SortedMap<String, SlotPlan.Member> slotMembers(NodeState node) {
    var others = new TreeMap<String, SlotPlan.Member>();
    var members = new TreeSet<>(node.member().configured());
    members.addAll(node.members().addresses().keySet()); // with etcd, the file names none
    for (var member : members) {
      if (!member.equals(node.self())) {
        others.put(SlotNames.of(member), known(node, member));
      }
    }
    var own = SlotNames.of(node.self());
    node.dynamic().permanentSlots().stream()
        .filter(it -> !it.equals(own)) // no standby would use it
        .forEach(it -> others.put(it, SlotPlan.Member.OUTSIDER));
    return others;
  }

  private static SlotPlan.Member known(NodeState node, NodeId member) {
    if (node.members().witnesses().contains(member)) {
      return SlotPlan.Member.WITNESS;
    }
    return node.members().addressOf(member).isPresent()
        ? SlotPlan.Member.WITH_POSTGRES
        : SlotPlan.Member.UNHEARD;
  }
}
