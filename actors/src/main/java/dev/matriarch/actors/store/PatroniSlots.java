package dev.matriarch.actors.store;

import dev.matriarch.actors.postgres.os.Latest;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.SlotNames;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreWrite;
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
  public StoreWrite addTo(StoreWrite write) {
    return new StoreWrite(
        write.conditions(),
        write.changes().stream()
            .map(it ->
                it instanceof StoreChange.Report(var status)
                    ? new StoreChange.Report(status.with(positions(status.end())))
                    : it)
            .toList());
  }

  /** The restart position by slot name; this node's own slot is at {@code end}. */
  public Map<String, Lsn> positions(Lsn end) {
    var slots = new TreeMap<String, Lsn>();
    view.get().map(it -> it.detail().slots()).stream()
        .flatMap(List::stream)
        .filter(ReplicationSlot::isPhysical)
        .forEach(slot -> slot.restartLsn().ifPresent(it -> slots.put(slot.name(), it)));
    slots.put(SlotNames.of(self), end);
    return slots;
  }
}
