package dev.matriarch.actors.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.state.server.Failures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProblemsTest {
  @Test
  void problemsCanBeListedWhileAnotherThreadResolvesOne() {
    var problems = new Problems();
    problems.report("slots", Optional.of("lasting"));
    var changes =
        CompletableFuture.runAsync(() -> {
          for (var i = 0; i < 1_000_000; i++) {
            problems.report("archive", Optional.of("passing"));
            problems.report("archive", Optional.empty());
          }
        });
    do {
      assertThat(problems.with(Failures.NONE)).endsWith("lasting");
    } while (!changes.isDone());
  }
}
