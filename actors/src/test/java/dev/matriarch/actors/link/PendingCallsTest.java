package dev.matriarch.actors.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingCallsTest {
  private static final Duration LONG = Duration.ofMinutes(10);

  private final PendingCalls<Long, String> calls = PendingCalls.numbered();
  private final List<Long> ids = new ArrayList<>();

  @Test
  void anAnswerCompletesOnlyItsOwnCall() throws InterruptedException {
    var other = calls.call(LONG, ids::add);

    assertThat(calls.await(LONG, id -> calls.answer(id, "mine"))).contains("mine");
    assertThat(other).isNotDone();
  }

  @Test
  void aCallWithoutAnAnswerEndsAfterItsTimeout() throws InterruptedException {
    assertThat(calls.await(Duration.ofMillis(1), ids::add)).isEmpty();
  }

  @Test
  void aCanceledCallIsForgotten() {
    var answer = calls.call(LONG, ids::add);
    assertThat(calls.isPending(ids.getFirst())).isTrue();

    answer.cancel(false);

    assertThat(calls.isPending(ids.getFirst())).isFalse();
  }

  @Test
  void anAnswerFromBeforeARestartMatchesNoNewCall() {
    var _ = calls.call(LONG, ids::add);
    var restarted = PendingCalls.<String>numbered();
    var answer = restarted.call(LONG, ids::add);

    restarted.answer(ids.getFirst(), "old");

    assertThat(answer).isNotDone();
  }
}
