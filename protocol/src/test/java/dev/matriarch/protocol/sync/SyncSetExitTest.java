package dev.matriarch.protocol.sync;

import static dev.matriarch.protocol.sync.SyncSetExit.judge;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncSetExit.Verdict;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SyncSetExitTest {
  private static final Incarnation A = new Incarnation(new NodeId("a"), 1);
  private static final Incarnation B = new Incarnation(new NodeId("b"), 1);
  private static final Incarnation C = new Incarnation(new NodeId("c"), 1);
  private static final Optional<Duration> SOON = Optional.of(Duration.ofMillis(1_999));

  private static Optional<SyncSet> set(int copies, Incarnation... members) {
    return Optional.of(new SyncSet(Set.of(members), copies));
  }

  @Test
  void aStandbyThatCommitsDoNotNeedIsStoppedAtOnce() {
    assertThat(judge(Optional.empty(), B, Optional.empty())).isEqualTo(Verdict.FREE);
    assertThat(judge(set(2, A, B, C), B, Optional.empty())).isEqualTo(Verdict.FREE);
    assertThat(judge(set(2, A, C), B, Optional.empty())).isEqualTo(Verdict.FREE);
  }

  @Test
  void aStandbyThatCommitsNeedWaitsALimitedTimeToLeaveTheSet() {
    assertThat(judge(set(2, A, B), B, Optional.empty())).isEqualTo(Verdict.WAIT);
    assertThat(judge(set(2, A, B, C), B, SOON)).isEqualTo(Verdict.WAIT);
    assertThat(judge(set(2, A, C), B, SOON)).isEqualTo(Verdict.OUT);
    assertThat(judge(Optional.empty(), B, SOON)).isEqualTo(Verdict.OUT);
    assertThat(judge(set(2, A, B), B, Optional.of(Duration.ofSeconds(2))))
        .isEqualTo(Verdict.OVERDUE);
  }
}
