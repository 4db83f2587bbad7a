package dev.matriarch.protocol.status.backup;

import java.util.List;
import java.util.Optional;

/**
 * What a member knows about gaps in the WAL archive, and what it does to fill them. The component
 * names are part of the wire format.
 *
 * @param gaps those that this member has recorded
 * @param lacking those of the gaps whose WAL it did not have at its promotion
 * @param kept the segments that it has set aside
 * @param pending the same, if it is going to archive them; empty while it cannot
 * @param archived what it has archived of any member's gaps and kept segments, each on one timeline
 */
public record ArchiveRepair(
    List<SegmentRange> gaps,
    List<SegmentRange> lacking,
    Optional<SegmentRange> kept,
    Optional<SegmentRange> pending,
    List<SegmentRange> archived) {
  public static final ArchiveRepair NONE =
      new ArchiveRepair(List.of(), List.of(), Optional.empty(), Optional.empty(), List.of());

  public ArchiveRepair {
    gaps = List.copyOf(gaps);
    lacking = List.copyOf(lacking);
    archived = List.copyOf(archived);
  }
}
