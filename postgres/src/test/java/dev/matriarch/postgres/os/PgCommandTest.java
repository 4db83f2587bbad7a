package dev.matriarch.postgres.os;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PgCommandTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The host's user {@code nobody} has the group {@code nogroup}. */
  @Test
  void aUserWhoseGroupHasAnotherNameRunsProgramsAndOwnsFiles() throws Exception {
    var nobody = Optional.of("nobody");
    var group = TestInstance.run(Optional.empty(), "id", "-gn", "nobody");

    assertThat(group).isNotEqualTo("nobody");
    assertThat(TestInstance.run(nobody, "id", "-gn")).isEqualTo(group);
    var names = Path.of("/").getFileSystem().getUserPrincipalLookupService();
    assertThat(OsUser.fileOwner(nobody).orElseThrow().group())
        .isEqualTo(names.lookupPrincipalByGroupName(group));
  }

  @Test
  void aFailureSaysWhatTheProgramPrintedWhereverThatWas() {
    assertThat(failure("echo result; echo reason >&2; exit 3"))
        .isEqualTo("bash exited with status 3: reason");
    assertThat(failure("echo result; exit 4")).isEqualTo("bash exited with status 4: result");
    assertThat(failure("exit 5")).isEqualTo("bash exited with status 5: no output");
  }

  @Test
  void onlyTheEndOfALargeOutputAndTheStartOfALongLineAreKept() {
    var large = "head -c 8M /dev/zero | tr '\\0' x";
    for (var script : List.of(large, large + " | fold -w 1000")) {
      var output = TestInstance.run(Optional.empty(), "bash", "-c", script + "; echo; echo end");

      assertThat(output.length()).isLessThan(3 << 20);
      assertThat(output).endsWith("x\nend");
    }
  }

  private static String failure(String script) {
    return switch (PgCommand.of(Optional.empty(), List.of("bash", "-c", script))
        .runToSuccess(TIMEOUT)) {
      case Outcome.Done(var output) -> throw new AssertionError(output);
      case Outcome.Failed(var reason) -> reason;
    };
  }
}
