package dev.matriarch.protocol.status.backup;

import dev.matriarch.protocol.model.WalName;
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
}
