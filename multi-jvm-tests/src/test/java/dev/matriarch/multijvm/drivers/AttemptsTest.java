package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class AttemptsTest {
  private final Attempts attempts = new Attempts(Application.reading("shop", Driver.PGX, ""));

  private void add(String... lines) {
    List.of(lines).forEach(attempts::add);
  }

  /** Sessions 1 to 3 answer at once, every 200 ms. */
  private Experience whileTheOthersWork(long from, long now) {
    for (var time = 0L; time < now; time += 200) {
      for (var session = 1; session < 4; session++) {
        add("ok %d %d %d %d".formatted(session, time / 200, time, time + 1));
      }
    }
    return attempts.between(Instant.ofEpochMilli(from), Instant.ofEpochMilli(now));
  }

  @Test
  void aPauseLastsFromTheFirstAttemptToTheAcknowledgement() {
    add(
        "ok 0 0 0 5 10.0.0.1",
        "error 0 1 200 700 the server closed the connection",
        "a line of the driver's own log",
        "error 0 2 750 760 refused",
        "ok 0 3 810 1000 10.0.0.2");

    var experience = whileTheOthersWork(0, 1100);

    assertThat(experience.pause()).isEqualTo(Duration.ofMillis(800));
    assertThat(experience.errors()).containsExactly("the server closed the connection", "refused");
    assertThat(experience.servers()).containsExactlyInAnyOrder("10.0.0.1", "10.0.0.2");
  }

  @Test
  void attemptsThatEndedBeforeThePeriodDoNotCount() {
    add("error 0 0 0 500 refused", "ok 0 1 550 900 10.0.0.1", "ok 0 2 1000 1020 10.0.0.2");

    var experience = whileTheOthersWork(950, 1100);

    assertThat(experience.pause()).isEqualTo(Duration.ofMillis(20));
    assertThat(experience.errors()).isEmpty();
    assertThat(experience.servers()).containsExactly("10.0.0.2");
  }

  @Test
  void oneSilentSessionIsAPauseThatStillLasts() {
    add("ok 0 0 0 10");

    assertThat(whileTheOthersWork(0, 5000).pause()).isEqualTo(Duration.ofMillis(4790));
    assertThat(attempts.stalledSince(Instant.ofEpochMilli(100))).containsExactly(0);
  }
}
