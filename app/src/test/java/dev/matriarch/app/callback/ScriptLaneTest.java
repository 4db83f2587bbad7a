package dev.matriarch.app.callback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.condition.Problems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScriptLaneTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path folder = Path.of("");
  private Path told = Path.of("");
  private Path script = Path.of("");
  private final Problems problems = new Problems();
  private final ScriptLane lane = new ScriptLane(problems);

  /**
   * Writes a script that reports its arguments to a pipe. On request it also reports a pid and
   * keeps running.
   */
  @BeforeEach
  void write() throws IOException, InterruptedException {
    told = folder.resolve("told");
    assertThat(new ProcessBuilder("mkfifo", told.toString()).start().waitFor()).isZero();
    script = folder.resolve("script");
    Files.writeString(
        script,
        """
        #!/bin/sh
        if [ "$1" = stay ]; then sleep 1000 & echo $! >%1$s; wait; fi
        printf '%%s\\n' "$@" >%1$s
        """
            .formatted(told));
    assertThat(script.toFile().setExecutable(true)).isTrue();
  }

  private void run(String... arguments) {
    lane.run(
        Optional.empty(),
        List.of(script.toString(), arguments[0], arguments[1], arguments[2], arguments[3]));
  }

  @Test
  void aCallbackThatKeepsFailingIsAConditionUntilItSucceeds() {
    for (var i = 0; i < 3; i++) {
      lane.run(
          Optional.empty(),
          List.of("sh", "-c", "echo no route >&2; exit 7", "on_start", "primary", "main"));
      lane.finish(Duration.ofMinutes(1));
    }
    assertThat(problems.all())
        .singleElement()
        .asString()
        .contains("on_start", "status 7: no route");
    lane.run(Optional.empty(), List.of("true", "on_start", "replica", "main"));
    lane.finish(Duration.ofMinutes(1));
    assertThat(problems.all()).isEmpty();
  }

  @Test
  void argumentsStayAsTheyAre() throws IOException {
    run("$HOME; *", "on_start", "primary", "my main");

    assertThat(Files.readAllLines(told))
        .containsExactly("$HOME; *", "on_start", "primary", "my main");
    lane.finish(TIMEOUT);
  }

  @Test
  void aNewerCallEndsTheOneBeforeWithAllThatItStarted() throws IOException {
    run("stay", "on_start", "primary", "main");
    var child = Long.parseLong(Files.readString(told).strip());
    assertThat(ProcessHandle.of(child)).isPresent();

    run("go", "on_stop", "primary", "main");

    assertThat(Files.readAllLines(told)).startsWith("go", "on_stop");
    assertThat(ProcessHandle.of(child).filter(ProcessHandle::isAlive)).isEmpty();
    lane.finish(TIMEOUT);
  }

  @Test
  void nothingIsLeftBehind() throws IOException {
    run("stay", "on_start", "primary", "main");
    var child = Long.parseLong(Files.readString(told).strip());

    lane.finish(Duration.ofMillis(1));

    assertThat(ProcessHandle.of(child).filter(ProcessHandle::isAlive)).isEmpty();
  }
}
