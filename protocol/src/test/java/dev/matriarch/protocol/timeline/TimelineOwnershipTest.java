package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.HistoryEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimelineOwnershipTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final List<HistoryEntry> HISTORY = List.of(entry(3, A), entry(4, B));

  @Test
  void winnerOwnsTheTimelineThatTheRecordNamesItFor() {
    assertThat(TimelineOwnership.isAssigned(A, 3, Optional.empty(), HISTORY)).isTrue();
    assertThat(TimelineOwnership.isAssigned(B, 4, Optional.empty(), HISTORY)).isTrue();
  }

  @Test
  void timelineOfAnotherLeaderIsForeign() {
    assertThat(TimelineOwnership.isAssigned(A, 4, Optional.empty(), HISTORY)).isFalse();
  }

  @Test
  void timelineThatNobodyWasElectedForIsForeign() {
    assertThat(TimelineOwnership.isAssigned(B, 5, Optional.empty(), HISTORY)).isFalse();
  }

  @Test
  void whatWasBeforeTheRecordIsNotJudged() {
    assertThat(TimelineOwnership.isAssigned(B, 2, Optional.empty(), HISTORY)).isTrue();
    assertThat(TimelineOwnership.isAssigned(B, 2, Optional.empty(), List.of())).isTrue();
  }

  @Test
  void whatTheDirectoryTellsOfItsPromotionCountsWhereTheRecordIsOfAnEarlierDay() {
    assertThat(TimelineOwnership.isAssigned(B, 5, Optional.of(5), HISTORY)).isTrue();
    assertThat(TimelineOwnership.isAssigned(B, 6, Optional.of(5), HISTORY)).as("by hand").isFalse();
  }

  @Test
  void directoryThatWasJustMadeIsOnTheFirstTimelineWhoeverWasElectedForThat() {
    assertThat(
            TimelineOwnership.isAssigned(B, 1, Optional.empty(), List.of(entry(1, A), entry(2, B))))
        .isTrue();
  }

  private static HistoryEntry entry(int timeline, NodeId leader) {
    return new HistoryEntry(timeline, timeline, Lsn.ZERO, leader, Optional.empty(), "");
  }
}
