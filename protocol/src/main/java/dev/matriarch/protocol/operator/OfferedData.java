package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.RecordChange;
import java.util.List;

/**
 * A data directory that an operator wants to make the cluster's data.
 *
 * @param position the newest that its control file names
 * @param isShutDown cleanly, as a primary or as a standby
 * @param generation the ID that it contains, or {@link Generation#NONE}
 */
public record OfferedData(
    String systemIdentifier, int major, Position position, boolean isShutDown, long generation) {

  /** Equal for copies of the same data; it changes when PostgreSQL writes to them. */
  public String fingerprint() {
    return "%s:%d:%d:%s".formatted(systemIdentifier, major, position.timeline(), position.lsn());
  }

  public RecordChange.Replace replacement(long id, List<NodeId> holders) {
    return new RecordChange.Replace(id, systemIdentifier, major, position.timeline(), holders);
  }
}
