package dev.matriarch.protocol.status.server;

import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The replication slots of a member's running PostgreSQL.
 *
 * @param slots at most {@link #SLOTS_MAX}
 * @param ready on a standby, the logical slots that consumers could use after its promotion
 */
public record SlotReport(List<ReplicationSlot> slots, Set<String> ready) {
  /** A member's status travels as one message. */
  public static final int SLOTS_MAX = 256;

  public SlotReport {
    slots = List.copyOf(slots);
    ready = OrderedCopy.set(ready);
  }

  public Optional<ReplicationSlot> find(String name) {
    return slots.stream().filter(it -> it.name().equals(name)).findFirst();
  }
}
