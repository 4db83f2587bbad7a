package dev.matriarch.protocol.timeline;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Limits what a standby restores from the WAL archive: no timeline that the cluster has not begun,
 * and nothing of an earlier timeline past the point where the leader's history forks from it.
 *
 * <p>A partitioned old primary may keep archiving, and a standby reads the archive before it
 * connects to the leader. It then reports its replay position, which would acknowledge commits that
 * it does not have.
 *
 * @param timeline the leader's timeline; 0 if any timeline may be followed
 * @param history the timeline history, oldest first
 * @param stopsAtForks false in asynchronous mode: no commit waits for the standby, and the winner
 *     may have received more WAL after the record was written
 */
public record RestoreLimit(int timeline, List<HistoryEntry> history, boolean stopsAtForks) {
  public static final RestoreLimit NONE = new RestoreLimit(0, List.of(), false);

  /** The numbers between two successive timelines of the leader's history. */
  public record Gap(int parent, int child) {}

  public RestoreLimit {
    history = List.copyOf(history);
  }

  /**
   * The limit for a standby of the record's leader. A standby cluster has none, because its source
   * begins the timelines.
   */
  public static RestoreLimit behind(Optional<ClusterRecord> known) {
    return known
        .filter(it -> !it.followsSource())
        .map(it -> new RestoreLimit(it.timeline(), it.history(), it.sync().isPresent()))
        .orElse(NONE);
  }

  /**
   * The last position that may be restored, for each timeline that has a limit.
   *
   * @param own the standby's timeline; PostgreSQL no longer reads earlier ones
   */
  public SortedMap<Integer, Lsn> endsFrom(int own) {
    return stopsAtForks ? WalLoss.forks(own, timeline, history) : new TreeMap<>();
  }

  /**
   * The newest numbers above {@code own} that the leader's history skips, as far as it is known.
   */
  public Optional<Gap> lastGap(int own) {
    var child = timeline;
    // With etcd, the leader's timeline enters the history only after the promotion.
    var known = history.isEmpty() ? timeline : history.getLast().timeline();
    var ancestors = WalLoss.forks(own, known, history);
    for (var number = timeline - 1; number >= own; number--) {
      if (number == own || number == known || ancestors.containsKey(number)) {
        if (number < child - 1) {
          return Optional.of(new Gap(number, child));
        }
        child = number;
      }
    }
    return Optional.empty();
  }
}
