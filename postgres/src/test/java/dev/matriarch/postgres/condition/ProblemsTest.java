package dev.matriarch.postgres.condition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProblemsTest {
  @Test
  void failuresWithSuccessesInBetweenAreNoCondition() {
    var problems = new Problems();
    for (var second = 0; second <= 20; second += 10) {
      problems.succeeded("update the slots");
      problems.retrying("update the slots", "the server has stopped", Duration.ofSeconds(second));
    }
    assertThat(problems.all(Duration.ofSeconds(20))).isEmpty();
  }

  @Test
  void retriedWorkIsAConditionOnlyWhileItKeepsFailing() {
    var problems = new Problems();
    problems.retrying("update the slots", "first", Duration.ofSeconds(0));
    problems.retrying("update the slots", "much later", Duration.ofSeconds(100));
    problems.retrying("update the slots", "again", Duration.ofSeconds(110));
    assertThat(problems.all(Duration.ofSeconds(119))).isEmpty();
    problems.retrying(
        "update the slots", "all replication slots are in use", Duration.ofSeconds(121));
    assertThat(problems.all(Duration.ofSeconds(130)))
        .singleElement()
        .asString()
        .contains("task_failing", "all replication slots are in use");
    assertThat(problems.all(Duration.ofSeconds(140))).isEmpty();
  }

  @Test
  void aTaskThatKeepsFailingIsReportedWithItsMessageUntilItSucceeds() {
    var problems = new Problems();
    problems.failed("slots", "first");
    problems.succeeded("slots");
    problems.failed("slots", "second");
    problems.failed("slots", "third");
    assertThat(problems.all()).isEmpty();
    problems.failed("slots", "No space left on device");
    assertThat(problems.all())
        .extracting(Condition::text)
        .containsExactly("the task \"slots\" keeps failing: No space left on device");
    problems.succeeded("slots");
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void problemsCanBeListedWhileAnotherThreadResolvesOne() {
    var problems = new Problems();
    problems.report(ConditionCode.SLOT_FAILING, "slots", Optional.of("lasting"));
    var changes =
        CompletableFuture.runAsync(() -> {
          for (var i = 0; i < 1_000_000; i++) {
            problems.report(ConditionCode.ARCHIVE_FAILING, "archive", Optional.of("passing"));
            problems.report("archive", Optional.empty());
          }
        });
    do {
      assertThat(problems.all()).extracting(Condition::text).endsWith("lasting");
    } while (!changes.isDone());
  }
}
