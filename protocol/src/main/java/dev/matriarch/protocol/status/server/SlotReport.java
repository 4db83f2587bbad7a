package dev.matriarch.protocol.status.server;

import com.fasterxml.jackson.annotation.JsonIgnore;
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
 * @param used the primary's logical slots that this member has seen in use; absent from an agent of
 *     an earlier version
 */
public record SlotReport(
    List<ReplicationSlot> slots, Set<String> ready, Optional<Set<String>> used) {
  /** A member's status travels as one message. */
  public static final int SLOTS_MAX = 256;

  public SlotReport {
    slots = List.copyOf(slots);
    ready = OrderedCopy.set(ready);
    used = used.map(OrderedCopy::set);
  }

  public SlotReport(List<ReplicationSlot> slots, Set<String> ready) {
    this(slots, ready, Optional.empty());
  }

  /** Whether a slot that is not listed here does not exist. A full list may have been cut. */
  @JsonIgnore
  public boolean isComplete() {
    return slots.size() < SLOTS_MAX;
  }

  /** Whether the member may have this slot although it is not listed. */
  public boolean mayHide(String name) {
    return !isComplete() && find(name).isEmpty();
  }

  public Optional<ReplicationSlot> find(String name) {
    for (var slot : slots) {
      if (slot.name().equals(name)) {
        return Optional.of(slot);
      }
    }
    return Optional.empty();
  }
}
