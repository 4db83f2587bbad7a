package dev.matriarch.protocol.node.writepath;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecentStandbysTest {
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");
  private static final Duration CRASH = Duration.ofMinutes(1);

  private final RecentStandbys both = RecentStandbys.NONE.after(Set.of(B, C), true, CRASH);

  @Test
  void aStandbyThatDisconnectsJustBeforeTheCrashIsDetectedIsRemembered() {
    var missed = both.after(Set.of(C), true, CRASH.plusMillis(40));
    assertThat(missed.nodes()).containsExactlyInAnyOrder(B, C);
    assertThat(missed.after(Set.of(), true, CRASH.plusMillis(80))).isEqualTo(missed);
    assertThat(missed.after(Set.of(), false, CRASH.plusSeconds(60))).isEqualTo(missed);
  }

  @Test
  void aStandbyThatHasNotStreamedForLongIsForgotten() {
    assertThat(both.after(Set.of(C), true, CRASH.plusSeconds(2)).nodes()).containsExactly(C);
  }

  @Test
  void aStandbyThatStreamsFromAnotherMemberAfterTheCrashIsIgnored() {
    var one = RecentStandbys.NONE.after(Set.of(B), true, CRASH);
    assertThat(one.after(Set.of(C), false, CRASH.plusMillis(40)).nodes()).containsExactly(B);
  }
}
