package dev.matriarch.protocol.status.failover;

import static java.util.stream.Collectors.toSet;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The failovers that this node has won since its agent started.
 *
 * @param count the total number
 * @param last the last {@link #KEPT_MAX}, oldest first
 * @param heartbeats how close the cluster came to another failover
 * @param saveTime how long a recent write of the voter state took; a failover waits for several
 */
public record FailoverLog(
    long count, List<Failover> last, Heartbeats heartbeats, Duration saveTime) {
  public static final int KEPT_MAX = 50;

  public static final FailoverLog EMPTY = new FailoverLog(0, List.of());

  public FailoverLog {
    last = List.copyOf(last.subList(Math.max(0, last.size() - KEPT_MAX), last.size()));
  }

  public FailoverLog(long count, List<Failover> last) {
    this(count, last, Heartbeats.NONE, Duration.ZERO);
  }

  /** The timings of a finished failover that are not in the history of {@code record} yet. */
  public Optional<RecordChange.Measured> unrecorded(ClusterRecord record) {
    var newest = record.history().reversed().stream().limit(RecordChange.Measured.SUMMARIES_MAX);
    var without =
        newest.filter(it -> it.course().isEmpty()).map(HistoryEntry::term).collect(toSet());
    return last.stream()
        .filter(it -> !it.state().isOpen() && without.contains(it.term()))
        .map(it -> new RecordChange.Measured(it.term(), it.summary()))
        .findFirst();
  }
}
