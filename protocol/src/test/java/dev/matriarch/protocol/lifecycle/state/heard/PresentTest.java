package dev.matriarch.protocol.lifecycle.state.heard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PresentTest {
  private static final NodeId ME = new NodeId("a");
  private static final NodeId OTHER = new NodeId("b");
  private static final Duration SILENCE = Duration.ofMillis(500);

  private ReachableMembers present = ReachableMembers.NOBODY;
  private Duration now = Duration.ofHours(1);

  @Test
  void aMemberIsLostOnceItHasNotAnsweredForAWhile() {
    present = present.heard(Set.of(ME, OTHER), now);
    now = now.plusSeconds(1);
    present = present.heard(Set.of(ME), now); // the other member replies later
    now = now.plusMillis(499);
    assertThat(present.isLost(OTHER, SILENCE, now)).isFalse();
    present = present.heard(Set.of(ME, OTHER), now);
    present = present.heard(Set.of(ME), now);
    now = now.plusMillis(499);
    assertThat(present.isLost(OTHER, SILENCE, now)).isFalse();
    assertThat(present.isLost(OTHER, SILENCE, now.plusMillis(1))).isTrue();
  }
}
