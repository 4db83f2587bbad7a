package dev.matriarch.protocol.lifecycle.stop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.server.StopMode;
import dev.matriarch.protocol.lifecycle.stop.WaitingCommitRules.Verdict;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WaitingCommitRulesTest {
  @ParameterizedTest
  @CsvSource({
    "DRAINING, '', '', 0, STOP_AS_PLANNED",
    "FAILING, '', '', 0, STOP_AS_PLANNED",
    "DRAINING, ab, ab, 2999, LOOK_AGAIN",
    "DRAINING, ab, bc, 3000, STOP_AS_PLANNED",
    "DRAINING, ab, abc, 3000, STOP_IMMEDIATELY",
    "FAST, a, a, 3000, STOP_IMMEDIATELY",
    "FAILING, a, a, 0, STOP_IMMEDIATELY"
  })
  void aStopIsImmediateOnlyIfNoWaitingCommitEnds(
      StopMode mode, String first, String current, long millis, Verdict expected) {
    var elapsed = Duration.ofMillis(millis);

    assertThat(WaitingCommitRules.judge(mode, commits(first), commits(current), elapsed))
        .isEqualTo(expected);
  }

  private static Set<Integer> commits(String letters) {
    return letters.chars().boxed().collect(Collectors.toSet());
  }
}
