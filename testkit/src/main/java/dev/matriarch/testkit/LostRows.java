package dev.matriarch.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Compares acknowledged rows with stored ones.
 *
 * @param rows in the order of their acknowledgment
 * @param stored the keys in the table
 */
public record LostRows(List<AcknowledgedRow> rows, Set<Long> stored) {
  private static final int KEYS_SHOWN = 10;

  /** The failure of an asynchronous primary, which may lose the rows that it had not sent yet. */
  public record Crash(String node, long at) {}

  /**
   * Whether crashes explain the loss.
   *
   * @param bytes the WAL of the largest loss in one crash
   * @param faults one sentence each; empty if all losses are allowed
   */
  public record Verdict(long bytes, List<String> faults) {}

  /** The keys that were acknowledged and are not stored, in ascending order. */
  public SortedSet<Long> keys() {
    return rows.stream()
        .map(AcknowledgedRow::id)
        .filter(it -> !stored.contains(it))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Allows each crash to lose the last rows that its node acknowledged, and nothing else.
   *
   * @param lagMaxBytes the cluster's {@code maximum_lag_on_failover}
   */
  public Verdict judge(List<Crash> crashes, long lagMaxBytes) {
    var unexplained = keys();
    var faults = new ArrayList<String>();
    var worst = 0L;
    for (var crash : crashes) {
      var tail = lostIn(crash);
      tail.forEach(it -> unexplained.remove(it.id()));
      var bytes = bytes(tail);
      worst = Math.max(worst, bytes);
      if (bytes > lagMaxBytes) {
        faults.add(
            "%d rows with %d bytes of WAL were lost in one failover; the limit is %d bytes"
                .formatted(tail.size(), bytes, lagMaxBytes));
      }
    }
    if (!unexplained.isEmpty()) {
      faults.add(
          "%d acknowledged rows are missing, and no failover explains it: %s"
              .formatted(unexplained.size(), unexplained.stream().limit(KEYS_SHOWN).toList()));
    }
    return new Verdict(worst, faults);
  }

  /** The missing rows of the crashed node just before its successor's first row, latest first. */
  private List<AcknowledgedRow> lostIn(Crash crash) {
    var beforeSuccessor =
        rows.stream()
            .takeWhile(it -> it.acknowledged() <= crash.at() || it.node().equals(crash.node()))
            .toList();
    return beforeSuccessor.reversed().stream()
        .takeWhile(it -> it.node().equals(crash.node()) && !stored.contains(it.id()))
        .toList();
  }

  /** The amount of WAL between the last surviving row and the last lost one. */
  private long bytes(List<AcknowledgedRow> tail) {
    return tail.isEmpty()
        ? 0
        : tail.getFirst().lsn() - rows.get(Math.max(0, rows.indexOf(tail.getLast()) - 1)).lsn();
  }
}
