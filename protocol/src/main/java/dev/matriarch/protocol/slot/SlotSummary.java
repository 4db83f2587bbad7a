package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.settings.SlotSettings;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;

/**
 * One replication slot of the cluster, as operators see it.
 *
 * @param definition absent: a physical slot
 * @param reason why it has that state; may be empty
 * @param active whether a consumer is streaming through it
 * @param readyOn the standbys on which it would be usable after a promotion
 * @param retainedBytes the WAL that it retains on each member that has it
 */
public record SlotSummary(
    String name,
    Optional<SlotSettings.Logical> definition,
    State state,
    String reason,
    boolean active,
    SortedSet<NodeId> readyOn,
    SortedMap<NodeId, Long> retainedBytes) {

  /** Whether the slot would survive a failover. */
  public enum State {
    READY("ready"),
    WAITING("waiting"),
    NOT_KEPT("not kept"),
    LOST("lost");

    private final String text;

    State(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  public String type() {
    return definition.isPresent() ? "logical" : "physical";
  }
}
