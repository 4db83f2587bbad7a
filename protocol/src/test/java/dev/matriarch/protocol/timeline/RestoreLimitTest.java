package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Timeline 4 forked from 2, and 2 from 1; timeline 3 was abandoned. */
class RestoreLimitTest {
  private static final NodeId LEADER = new NodeId("a");

  private final RestoreLimit limit = RestoreLimit.behind(Optional.of(record(true)));

  @Test
  void anEarlierTimelineEndsWhereTheLeadersWayLeftIt() {
    assertThat(limit.endsFrom(1)).isEqualTo(Map.of(1, new Lsn(100), 2, new Lsn(300)));
  }

  @Test
  void theLimitOmitsTimelinesBeforeTheStandbysOwn() {
    assertThat(limit.endsFrom(2)).isEqualTo(Map.of(2, new Lsn(300)));
    assertThat(limit.endsFrom(4)).isEmpty();
  }

  @Test
  void withoutSynchronousReplicationNoTimelineHasAnEnd() {
    assertThat(RestoreLimit.behind(Optional.of(record(false))).endsFrom(1)).isEmpty();
    assertThat(RestoreLimit.behind(Optional.empty())).isEqualTo(RestoreLimit.NONE);
    assertThat(RestoreLimit.NONE.endsFrom(1)).isEmpty();
  }

  @Test
  void anAbandonedTimelineIsAGap() {
    assertThat(limit.lastGap(1)).contains(new RestoreLimit.Gap(2, 4));
    assertThat(limit.lastGap(4)).isEmpty();
    assertThat(new RestoreLimit(5, limit.history(), false).lastGap(1)).isEqualTo(limit.lastGap(1));
    assertThat(new RestoreLimit(6, limit.history(), false).lastGap(1))
        .contains(new RestoreLimit.Gap(4, 6));
  }

  private static ClusterRecord record(boolean synchronous) {
    return new ClusterRecord(
        4,
        Optional.of(LEADER),
        Optional.of(LEADER),
        4,
        new VoterSet(new TreeMap<>(Map.of(LEADER, new StoreId("a-1")))),
        Optional.empty(),
        Optional.of(new SyncSet(Set.of(new Incarnation(LEADER, 1)), 1)).filter(_ -> synchronous),
        List.of(began(2, 100, 1), began(3, 200, 2), began(4, 300, 2)),
        5_000,
        Optional.of("7001"),
        Map.of());
  }

  private static HistoryEntry began(int timeline, long fork, int parent) {
    return new HistoryEntry(
        timeline, timeline, new Lsn(fork), LEADER, Optional.empty(), "a test", Optional.of(parent));
  }
}
