package dev.matriarch.protocol.status.backup;

import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.util.List;

/**
 * What a primary has not archived yet. Its successor archives that in its place.
 *
 * @param firstSegment name of a WAL segment; all earlier ones are archived
 * @param historyFiles names of timeline history files
 */
public record ArchiveBacklog(String firstSegment, List<String> historyFiles) {
  public ArchiveBacklog {
    historyFiles = List.copyOf(historyFiles);
  }

  public boolean beginsBefore(int timeline) {
    return WalName.timeline(firstSegment) < timeline;
  }

  /**
   * Whether the history leaves the segment's timeline before the end of the segment. Such a file
   * differs between members and must not be archived; the next timeline has its valid part.
   */
  public static boolean isAbandoned(String segment, TimelineHistory history, long segmentBytes) {
    var end = WalName.start(segment, segmentBytes) + segmentBytes;
    return history.forkOf(WalName.timeline(segment)).filter(it -> it.bytes() < end).isPresent();
  }
}
