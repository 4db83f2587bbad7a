package dev.matriarch.protocol.status;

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
}
