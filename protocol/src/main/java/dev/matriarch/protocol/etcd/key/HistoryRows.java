package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Converts the history key, which has a row for each recent timeline before the newest.
 *
 * <p>Patroni takes the number after the last row for the current timeline. A skipped timeline
 * therefore gets a row too, with the same fork as the row before it.
 */
public final class HistoryRows {
  private static final String REASON = "no recovery target specified";

  private HistoryRows() {}

  /**
   * Adds the timeline that the leader has started.
   *
   * @param begun the entry from its election; absent if the agent has restarted since
   */
  public static List<HistoryRow> with(
      List<HistoryRow> rows,
      RecordChange.Forked forked,
      Optional<HistoryEntry> begun,
      NodeId self) {
    var way = new TreeMap<>(forked.ancestors());
    var parent = begun.flatMap(HistoryEntry::parent);
    if (way.isEmpty() && parent.isPresent()) {
      rows.stream()
          .filter(it -> it.timeline() < parent.get())
          .forEach(it -> way.put(it.timeline(), it.fork()));
      way.put(parent.get(), forked.fork());
    }
    if (way.isEmpty()) {
      return rows;
    }
    var all = new ArrayList<HistoryRow>();
    for (int left = oldestKept(way); left < forked.timeline(); left++) {
      var row = row(left, way.floorEntry(left).getValue(), rows);
      all.add(
          left < forked.timeline() - 1 || row.at().isPresent()
              ? row
              : new HistoryRow(
                  left,
                  row.fork(),
                  begun.map(HistoryEntry::reason).orElse(REASON),
                  Optional.of(forked.at()),
                  Optional.of(self)));
    }
    return all;
  }

  /**
   * The key is written as a whole, so it keeps as many forks as a record does. It begins with a
   * real ancestor, not with a skipped number, which would be taken for a parent.
   */
  private static int oldestKept(SortedMap<Integer, Lsn> way) {
    var forks = way.values().stream().distinct().toList();
    var oldest = forks.get(Math.max(0, forks.size() - ClusterRecord.HISTORY_MAX));
    return way.entrySet().stream()
        .filter(it -> it.getValue().equals(oldest))
        .findFirst()
        .orElseThrow()
        .getKey();
  }

  /**
   * The known row, or one without time and leader: that leader may have failed before writing it.
   */
  private static HistoryRow row(int left, Lsn fork, List<HistoryRow> known) {
    return known.stream()
        .filter(it -> it.timeline() == left && it.fork().equals(fork))
        .findFirst()
        .orElseGet(() -> new HistoryRow(left, fork, REASON, Optional.empty(), Optional.empty()));
  }

  /**
   * The current timeline and its ancestors, each with its real parent. Skipped timelines are
   * omitted.
   */
  public static List<HistoryEntry> entries(
      List<HistoryRow> rows, Map<Integer, FailoverSummary> failoverTimings) {
    var entries = new ArrayList<HistoryEntry>();
    var parent = 0;
    var fork = Optional.<Lsn>empty();
    for (var row : rows) {
      if (fork.equals(Optional.of(row.fork()))) {
        entries.removeLast();
      } else {
        parent = row.timeline();
      }
      fork = Optional.of(row.fork());
      entries.add(entry(row, parent, failoverTimings));
    }
    return entries;
  }

  private static HistoryEntry entry(
      HistoryRow row, int parent, Map<Integer, FailoverSummary> failoverTimings) {
    var timeline = row.timeline() + 1;
    return new HistoryEntry(
        0,
        timeline,
        row.fork(),
        row.leader().orElse(new NodeId("-")),
        row.at().or(() -> Optional.of("")),
        row.reason(),
        Optional.of(parent),
        Optional.empty(),
        Optional.ofNullable(failoverTimings.get(timeline)));
  }
}
