package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * The data that has replaced all earlier data of the cluster, after a major upgrade or a restore.
 * Data of another generation is never elected, followed or rewound: it may have more WAL, and would
 * undo the replacement.
 *
 * @param id random; each data directory of this generation contains it
 * @param major the PostgreSQL version of the data
 * @param holders the members that had the data when it was accepted
 * @param lastTimeline every leader of this generation has a higher timeline, and none before it has
 * @param formerIdentifiers the system identifiers of the earlier generations, oldest first
 * @param formerHistory the newest history entries of the earlier generations, for display and for a
 *     restore to their time
 */
public record Generation(
    long id,
    int major,
    List<NodeId> holders,
    int lastTimeline,
    List<String> formerIdentifiers,
    List<HistoryEntry> formerHistory) {

  /** In place of the ID, for a data directory that contains none. */
  public static final long NONE = 0;

  private static final int FORMER_HISTORY_MAX = 100;
  private static final int FORMER_HISTORY_BYTES_MAX = 20 << 10;

  public Generation {
    holders = List.copyOf(holders);
    formerIdentifiers = List.copyOf(formerIdentifiers);
    var excess = Math.max(0, formerHistory.size() - FORMER_HISTORY_MAX);
    formerHistory =
        formerHistory.stream().skip(excess).map(it -> it.withSummary(Optional.empty())).toList();
  }

  /** The {@link #formerHistory} of the generation that replaces that of this record. */
  static List<HistoryEntry> inherited(ClusterRecord record) {
    var entries = record.wholeHistory().stream().map(it -> it.withSummary(Optional.empty()));
    return HistoryEntry.newest(entries.toList(), FORMER_HISTORY_BYTES_MAX);
  }

  /** The reason that the history gives for the first leader. */
  public String origin() {
    return "%s %s (PostgreSQL %d); the former system identifier was %s"
        .formatted(
            HistoryEntry.REPLACEMENT, holders.getFirst(), major, formerIdentifiers.getLast());
  }
}
