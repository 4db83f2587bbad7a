package dev.matriarch.protocol.etcd.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.timeline.WalLoss;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The history that a new leader writes if its predecessor died before writing its own row. */
class HistoryRowsTest {
  private static final NodeId SELF = new NodeId("b");
  private static final String AT = "2026-12-22T15:00:00Z";

  private static List<HistoryRow> written(
      List<HistoryRow> before, int timeline, int parent, SortedMap<Integer, Lsn> ancestors) {
    var fork = ancestors.isEmpty() ? new Lsn(300) : ancestors.lastEntry().getValue();
    var begun =
        new HistoryEntry(0, timeline, fork, SELF, Optional.empty(), "won", Optional.of(parent));
    return HistoryRows.with(
        before, new RecordChange.Forked(timeline, fork, AT, ancestors), Optional.of(begun), SELF);
  }

  private static SortedMap<Integer, Lsn> way(Map<Integer, Integer> forks) {
    var way = new TreeMap<Integer, Lsn>();
    forks.forEach((timeline, at) -> way.put(timeline, new Lsn(at)));
    return way;
  }

  @Test
  void anUnrecordedTimelineGetsItsForkFromTheHistoryFile() {
    var rows = written(List.of(), 3, 2, way(Map.of(1, 100, 2, 300)));

    assertThat(rows)
        .extracting(HistoryRow::timeline, HistoryRow::fork, HistoryRow::leader)
        .containsExactly(
            tuple(1, new Lsn(100), Optional.empty()), tuple(2, new Lsn(300), Optional.of(SELF)));
  }

  @Test
  void onlyTheNewestForksAreKeptAndTheOldestOfThemHasItsRealParent() {
    var way = new TreeMap<Integer, Lsn>();
    for (var timeline = 1; timeline < 2000; timeline += 2) {
      way.put(timeline, new Lsn(timeline * 100L));
    }

    var rows = written(List.of(), 2001, 1999, way);
    var entries = HistoryRows.entries(rows, Map.of());

    assertThat(rows).hasSize(2 * ClusterRecord.HISTORY_MAX);
    assertThat(entries).hasSize(ClusterRecord.HISTORY_MAX);
    assertThat(entries.getFirst().parent()).contains(1001);
    assertThat(WalLoss.fork(1001, 2001, entries)).contains(new Lsn(100_100));
  }

  @Test
  void anUnrecordedTimelineIsOmittedWithoutAHistoryFile() {
    var rows = written(List.of(), 3, 2, way(Map.of()));

    assertThat(rows)
        .extracting(HistoryRow::timeline, HistoryRow::fork)
        .containsExactly(tuple(2, new Lsn(300)));
  }

  /** Member a led on timeline 2 and died. Unaware of that, b forked timeline 3 from 1. */
  @Test
  void anAbandonedTimelineIsNotTreatedAsAnAncestor() {
    var ofA = new HistoryRow(1, new Lsn(100), "won", Optional.of(AT), Optional.of(new NodeId("a")));
    var rows = written(List.of(ofA), 3, 1, way(Map.of(1, 300)));
    var entries = HistoryRows.entries(rows, Map.of());

    assertThat(rows).extracting(HistoryRow::timeline).containsExactly(1, 2);
    assertThat(entries)
        .extracting(HistoryEntry::timeline, HistoryEntry::parent, HistoryEntry::fork)
        .containsExactly(tuple(3, Optional.of(1), new Lsn(300)));
    assertThat(WalLoss.fork(2, 3, entries)).isEmpty();
    assertThat(WalLoss.fork(1, 3, entries)).contains(new Lsn(300));
    assertThat(WalLoss.bytes(new Position(1, new Lsn(200)), new Position(3, new Lsn(350)), entries))
        .isEqualTo(150);
  }

  @Test
  void recordingAForkAgainChangesNothing() {
    var once = written(List.of(), 3, 2, way(Map.of(1, 100, 2, 300)));

    assertThat(written(once, 3, 2, way(Map.of(1, 100, 2, 300)))).isEqualTo(once);
  }
}
