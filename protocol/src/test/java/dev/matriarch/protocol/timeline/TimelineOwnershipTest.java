package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.VoterSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TimelineOwnershipTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final String OURS = "7";
  private static final Optional<Integer> ADOPTED = Optional.empty();
  private static final Optional<Integer> STANDBY = Optional.of(TimelineOwnership.NEVER_PROMOTED);
  private static final ClusterRecord RECORD = elected(B, 4, entry(3, A), entry(4, B));

  @Test
  void winnerOwnsTheTimelineThatTheRecordNamesItFor() {
    assertThat(isAssigned(A, 3, STANDBY, RECORD)).isTrue();
    assertThat(isAssigned(B, 4, STANDBY, RECORD)).isTrue();
  }

  @Test
  void timelineOfAnotherLeaderIsForeign() {
    assertThat(isAssigned(A, 4, ADOPTED, RECORD)).isFalse();
  }

  @Test
  void timelineThatNoMemberWasElectedForIsForeign() {
    assertThat(isAssigned(B, 5, ADOPTED, RECORD)).isFalse();
  }

  @Test
  void theFirstTimelineBelongsToItsLeaderOnly() {
    for (var record :
        List.of(elected(A, 1, entry(1, A)), elected(B, 2, entry(1, A), entry(2, B)))) {
      assertThat(isAssigned(A, 1, ADOPTED, record)).isTrue();
      assertThat(isAssigned(B, 1, ADOPTED, record)).isFalse();
    }
  }

  @Test
  void withoutAHistoryTheCurrentTimelineBelongsToTheLeader() {
    for (var record : List.of(elected(A, 1), elected(A, 1).withoutLeader(2), inEtcd(A, 1))) {
      assertThat(isAssigned(A, 1, ADOPTED, record)).isTrue();
      assertThat(isAssigned(B, 1, ADOPTED, record)).isFalse();
    }
  }

  @Test
  void whereTheRecordNamesNoLeaderOnlyAFormerStandbyHasDiverged() {
    for (var record : List.of(RECORD, inEtcd(B, 2, entry(2, B)), inEtcd(B, 2))) {
      assertThat(isAssigned(A, 1, ADOPTED, record)).isTrue();
      assertThat(isAssigned(A, 1, STANDBY, record)).isFalse();
    }
    assertThat(isAssigned(B, 2, STANDBY, inEtcd(A, 1))).as("promoted manually").isFalse();
  }

  @Test
  void theLastHolderOfTheKeyInEtcdNeedNotHaveWrittenTheTimeline() {
    assertThat(isAssigned(A, 1, ADOPTED, inEtcd(B, 1).withoutLeader(2))).isTrue();
  }

  @Test
  void thePromotionInTheDataDirectoryAppliesIfTheRecordIsOutdated() {
    assertThat(isAssigned(B, 5, Optional.of(5), RECORD)).isTrue();
    assertThat(isAssigned(B, 6, Optional.of(5), RECORD)).as("promoted manually").isFalse();
  }

  @Test
  void beforeTheBootstrapTheFirstTimelineComesFromInitdb() {
    var record = record(B, 2, Set.of(A, B), Optional.empty(), entry(1, A), entry(2, B));
    assertThat(isAssigned(B, 1, ADOPTED, record)).isTrue();
  }

  @Test
  void theDataOfAnotherClusterIsNotJudged() {
    var record = elected(A, 2, entry(1, A), entry(2, A));
    for (var timeline : List.of(1, 2, 3)) {
      assertThat(TimelineOwnership.isAssigned(B, "8", timeline, STANDBY, Optional.of(record)))
          .isTrue();
    }
  }

  @Test
  void onlyARunningStandbyWithoutANoteIsNotedAsNeverPromoted() {
    assertThat(TimelineOwnership.notesNeverPromoted(ADOPTED, true)).isTrue();
    assertThat(TimelineOwnership.notesNeverPromoted(ADOPTED, false)).isFalse();
    assertThat(TimelineOwnership.notesNeverPromoted(Optional.of(3), true)).isFalse();
  }

  private static boolean isAssigned(
      NodeId self, int timeline, Optional<Integer> promotedTo, ClusterRecord record) {
    return TimelineOwnership.isAssigned(self, OURS, timeline, promotedTo, Optional.of(record));
  }

  private static ClusterRecord elected(NodeId leader, int timeline, HistoryEntry... history) {
    return record(leader, timeline, Set.of(A, B), Optional.of(OURS), history);
  }

  private static ClusterRecord inEtcd(NodeId leader, int timeline, HistoryEntry... history) {
    return record(leader, timeline, Set.of(), Optional.of(OURS), history);
  }

  private static ClusterRecord record(
      NodeId leader,
      int timeline,
      Set<NodeId> voters,
      Optional<String> identifier,
      HistoryEntry... history) {
    return new ClusterRecord(
        1,
        Optional.of(leader),
        Optional.of(leader),
        timeline,
        VoterSet.withUnknownStores(voters),
        Optional.empty(),
        Optional.empty(),
        List.of(history),
        10_000,
        identifier,
        Map.of());
  }

  private static HistoryEntry entry(int timeline, NodeId leader) {
    return new HistoryEntry(timeline, timeline, Lsn.ZERO, leader, Optional.empty(), "");
  }
}
