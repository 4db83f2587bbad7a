package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Limits what a standby restores from the WAL archive: nothing of an earlier timeline past the
 * point where the leader's history forks from it.
 *
 * <p>A partitioned old primary may keep archiving, and a standby reads the archive before it
 * connects to the leader. It then reports its replay position, which would acknowledge commits that
 * it does not have (decision 0027).
 *
 * @param timeline the leader's timeline
 * @param history the timeline history, oldest first
 */
public record RestoreLimit(int timeline, List<HistoryEntry> history) {
  public static final RestoreLimit NONE = new RestoreLimit(0, List.of());

  public RestoreLimit {
    history = List.copyOf(history);
  }

  /**
   * The limit for a standby of the record's leader. Asynchronous mode has none: no commit waits for
   * the standby, and the winner may have received more WAL after the record was written.
   */
  public static RestoreLimit behind(Optional<ClusterRecord> known) {
    return known
        .filter(it -> it.sync().isPresent())
        .map(it -> new RestoreLimit(it.timeline(), it.history()))
        .orElse(NONE);
  }

  /**
   * The last position that may be restored, for each timeline that has a limit.
   *
   * @param own the standby's timeline; PostgreSQL no longer reads earlier ones
   */
  public SortedMap<Integer, Lsn> endsFrom(int own) {
    var ends = new TreeMap<Integer, Lsn>();
    for (var earlier = own; earlier < timeline; earlier++) {
      var left = earlier;
      WalLoss.fork(left, timeline, history).ifPresent(end -> ends.put(left, end));
    }
    return ends;
  }
}
