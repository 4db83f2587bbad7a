package dev.matriarch.postgres.condition;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class RepeatedCheckTest {

  private final Problems problems = new Problems();
  private final RepeatedCheck check = new RepeatedCheck("read", Duration.ZERO, problems);

  @Test
  void anErrorThatRepeatsIsAConditionUntilARunSucceeds() {
    repeat(
        () ->
            check.run(
                Duration.ZERO,
                () -> {
                  throw new LinkageError("the original message");
                }),
        () -> !problems.all().isEmpty());
    assertThat(problems.all().getFirst().text()).contains("\"read\"", "the original message");

    repeat(() -> check.run(Duration.ZERO, () -> {}), () -> problems.all().isEmpty());
  }

  @Test
  void aHungRunIsAConditionAndIsNotStartedAgain() {
    var disk = new CountDownLatch(1);
    var others = new AtomicInteger();
    check.run(Duration.ZERO, disk::await);
    for (var second = 1; second < 40; second++) {
      check.run(Duration.ofSeconds(second), others::incrementAndGet);
    }
    assertThat(problems.all().getFirst().text()).contains("has not finished within 30 s");
    assertThat(others).hasValue(0);

    check.cancel();
    assertThat(problems.all()).isEmpty();
    repeat(() -> check.run(Duration.ZERO, others::incrementAndGet), () -> others.get() > 0);
  }

  @Test
  void onlyANewSubjectIsCheckedBeforeTheIntervalEnds() {
    var rare = new RepeatedCheck("read", Duration.ofHours(1), problems);
    var runs = new AtomicInteger();
    for (var subject : new String[] {"a", "a", "b"}) {
      repeat(
          () ->
              rare.find(
                  subject,
                  Duration.ZERO,
                  () -> {
                    runs.incrementAndGet();
                    return Optional.of(subject);
                  }),
          () -> rare.finding().equals(Optional.of(subject)));
    }
    assertThat(runs).hasValue(2);
  }

  @Test
  void aLoopThatFailsIsAConditionButAnInterruptedOneIsNot() throws InterruptedException {
    var closed = RepeatedCheck.loop("closed", problems, new CountDownLatch(1)::await);
    closed.interrupt();
    closed.join();
    RepeatedCheck.loop(
            "broken",
            problems,
            () -> {
              throw new IOException("no such device");
            })
        .join();
    assertThat(problems.all()).singleElement().matches(it -> it.text().contains("no such device"));
  }

  private static void repeat(Runnable call, BooleanSupplier until) {
    var deadline = Instant.now().plusSeconds(60);
    do {
      assertThat(Instant.now()).isBefore(deadline);
      call.run();
    } while (!until.getAsBoolean());
  }
}
