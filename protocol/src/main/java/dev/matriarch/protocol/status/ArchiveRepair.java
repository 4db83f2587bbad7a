package dev.matriarch.protocol.status;

import java.util.List;
import java.util.Optional;

/**
 * What a member knows about gaps in the WAL archive, and what it does to fill them. The component
 * names are part of the wire format.
 *
 * @param gaps those that this member has recorded
 * @param pending the segments that it has set aside and is going to archive; empty while it cannot
 * @param archived what it has archived of the gaps that any member reports, each on one timeline
 */
public record ArchiveRepair(
    List<SegmentRange> gaps, Optional<SegmentRange> pending, List<SegmentRange> archived) {
  public static final ArchiveRepair NONE =
      new ArchiveRepair(List.of(), Optional.empty(), List.of());

  public ArchiveRepair {
    gaps = List.copyOf(gaps);
    archived = List.copyOf(archived);
  }
}
