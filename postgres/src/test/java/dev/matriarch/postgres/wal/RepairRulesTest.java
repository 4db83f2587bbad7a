package dev.matriarch.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.timeline.Divergence;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which repair the leader's history requires. */
class RepairRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final Position END = new Position(1, new Lsn(100));

  @Test
  void anIncompleteRecordIsAwaitedOnlyIfTheLeaderIsKnownToHaveAllOfIt() {
    var cut = new WalEnd(END, new Lsn(200), Optional.of(new Lsn(400)), List.of());
    assertThat(cut.maySkipSegment(record())).isFalse();
    assertThat(cut.maySkipSegment(record(fork(2, 1, 400)))).isFalse();
    assertThat(cut.maySkipSegment(record(fork(2, 1, 100)))).isTrue();
    assertThat(cut.maySkipSegment(Optional.empty())).isTrue();
    assertThat(cut.maySkipSegment(record(fork(2, 1, 300))))
        .as("the winner has reported its last received byte")
        .isTrue();
  }

  @Test
  void onlyATimelineOutsideTheLeadersHistoryRequiresARestart() {
    var end = new WalEnd(END, END.lsn(), Optional.empty(), List.of(2));
    var second = fork(2, 1, 100);
    assertThat(end.mayTargetAbandonedTimeline(record(second))).isFalse();
    assertThat(end.mayTargetAbandonedTimeline(record(second, fork(3, 2, 200)))).isFalse();
    assertThat(end.mayTargetAbandonedTimeline(record(second, fork(3, 1, 100)))).isTrue();
  }

  @Test
  void aCrashedPrimaryIsRecoveredAsAStandbyOnlyBeforeTheFork() {
    assertThat(Divergence.isBeforeFork(END, record(fork(2, 1, 108)).orElseThrow())).isTrue();
    assertThat(Divergence.isBeforeFork(END, record(fork(2, 1, 100)).orElseThrow())).isFalse();
    assertThat(Divergence.isBeforeFork(END, record().orElseThrow())).isFalse();
  }

  private static HistoryEntry fork(int timeline, int parent, long at) {
    return new HistoryEntry(
        timeline, timeline, new Lsn(at), A, Optional.empty(), "", Optional.of(parent));
  }

  private static Optional<ClusterRecord> record(HistoryEntry... forks) {
    var timeline = forks.length + 1;
    return Optional.of(
        new ClusterRecord(
            timeline,
            Optional.of(A),
            Optional.of(A),
            timeline,
            VoterSet.withUnknownStores(Set.of(A)),
            Optional.empty(),
            Optional.empty(),
            List.of(forks),
            5000,
            Optional.empty(),
            Map.of()));
  }
}
