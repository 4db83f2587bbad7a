package dev.matriarch.actors.etcd;

import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.status.NodeView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The leader's replication slots, for Patroni's standbys. They keep a slot for each member and
 * advance it to the position that the leader reports. A slot that is not reported retains WAL
 * forever.
 */
public record PatroniSlots(NodeId self, Latest<Optional<NodeView>> view) {
  /** The write, with the slots added to the status key if it changes that. */
  public EtcdWrite addTo(EtcdWrite write) {
    return new EtcdWrite(
        write.conditions(),
        write.changes().stream()
            .map(it ->
                it instanceof EtcdChange.PutStatus(var status)
                    ? new EtcdChange.PutStatus(withSlots(status))
                    : it)
            .toList());
  }

  private StatusKey withSlots(StatusKey status) {
    var isPrimary = view.get().flatMap(it -> it.self().location()).isPresent();
    var next = status.with(positions(status.end()));
    return isPrimary ? next.withoutDroppedSlots() : next;
  }

  /** The position by slot name; this node's own slot is at {@code end}. */
  public Map<String, Lsn> positions(Lsn end) {
    var slots = new TreeMap<String, Lsn>();
    view.get().ifPresent(it -> slots.putAll(positions(it.detail().slots(), it.settings().slots())));
    slots.put(SlotNames.of(self), end);
    return slots;
  }

  /** Patroni advances its copy of a permanent logical slot to the confirmed position. */
  static Map<String, Lsn> positions(List<ReplicationSlot> existing, SlotSettings settings) {
    var slots = new TreeMap<String, Lsn>();
    for (var slot : existing) {
      var configured =
          Optional.ofNullable(settings.logical().get(slot.name())).filter(it -> it.describes(slot));
      var position =
          slot.isPhysical() ? slot.restartLsn() : configured.flatMap(_ -> slot.confirmed());
      position.ifPresent(it -> slots.put(slot.name(), it));
    }
    return slots;
  }
}
