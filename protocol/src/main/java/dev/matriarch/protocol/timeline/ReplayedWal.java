package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.util.Optional;

/**
 * The WAL that a standby has replayed, all of which the primary of {@code leader} must have
 * flushed. Received WAL would not do: after a crash, a primary discards an incomplete record.
 */
public record ReplayedWal(NodeId leader, String systemIdentifier, Position end) {

  /**
   * Why the standby cannot have this WAL from that primary; empty if it can.
   *
   * @param identifier the primary's system identifier
   * @param flushed read from the running primary after {@link #end} was read
   */
  public Optional<String> aheadOf(String identifier, Position flushed, int segmentBytes) {
    // A switch record ends with its segment, whose padding the primary may still be writing.
    var padding = end.lsn().bytes() % segmentBytes == 0 ? segmentBytes : 0;
    if (!identifier.equals(systemIdentifier)
        || flushed.timeline() != end.timeline()
        || flushed.lsn().bytesBehind(end.lsn()) <= padding) {
      return Optional.empty();
    }
    return Optional.of(
        "its WAL has diverged from the leader's: it had replayed timeline %d up to %s when the WAL of %s ended at %s"
            .formatted(end.timeline(), end.lsn(), leader, flushed.lsn()));
  }
}
