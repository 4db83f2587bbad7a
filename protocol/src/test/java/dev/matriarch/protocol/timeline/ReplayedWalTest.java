package dev.matriarch.protocol.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplayedWalTest {
  private static final int SEGMENT = 1 << 24;

  @Test
  void anyReplayedWalBeyondThePrimaryIsReportedWithBothPositions() {
    assertThat(compare("0/3000068", "7", 1, "0/3000060").orElseThrow())
        .contains("timeline 1 up to 0/3000068", "the WAL of a ended at 0/3000060");
    assertThat(compare("0/3000068", "7", 1, "0/3000068")).isEmpty();
    assertThat(compare("0/3000068", "7", 1, "0/3000070")).isEmpty();
  }

  @Test
  void aPrimaryOfAnotherTimelineOrClusterProvesNothing() {
    assertThat(compare("0/3000068", "7", 2, "0/3000060")).isEmpty();
    assertThat(compare("0/3000068", "8", 1, "0/3000060")).isEmpty();
  }

  @Test
  void thePaddingAfterASwitchRecordIsNoWal() {
    assertThat(compare("0/4000000", "7", 1, "0/3400000")).isEmpty();
    assertThat(compare("0/4000000", "7", 1, "0/2FFFF00")).isPresent();
  }

  private static Optional<String> compare(
      String replayed, String identifier, int timeline, String flushed) {
    return new ReplayedWal(new NodeId("a"), "7", new Position(1, Lsn.parse(replayed)))
        .aheadOf(identifier, new Position(timeline, Lsn.parse(flushed)), SEGMENT);
  }
}
