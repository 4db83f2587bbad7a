package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.connection.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("postgres")
class LogRotationTest {
  private static final int LINE_BYTES = 9;

  @Test
  void theGuardianKeepsEachLineOfTheNewestFiveFiles(@TempDir Path control) throws Exception {
    var last = 26_000_000;

    assertThat(guard(control, "seq 10000000 " + last)).isZero();

    assertThat(control.resolve("postgresql.log.5")).doesNotExist();
    var expected = 0;
    for (var suffix : List.of(".4", ".3", ".2", ".1", "")) {
      var file = control.resolve("postgresql.log" + suffix);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
      assertThat(Files.size(file)).isBetween(suffix.isEmpty() ? 0 : 16L << 20, 25L << 20);
      assertThat(Files.size(file) % LINE_BYTES).as("whole lines").isZero();
      try (var lines = Files.newBufferedReader(file)) {
        for (var line = lines.readLine(); line != null; line = lines.readLine()) {
          var number = Integer.parseInt(line);
          if (expected != 0 && number != expected) {
            fail("%s has %d in place of %d", file, number, expected);
          }
          expected = number + 1;
        }
      }
    }
    assertThat(expected).isEqualTo(last + 1);
  }

  @Test
  void aLineWithoutAnEndIsRotatedAndKeptWhole(@TempDir Path control) throws Exception {
    assertThat(guard(control, "head -c 30000000 /dev/zero | tr '\\0' x")).isZero();

    var older = Files.size(control.resolve("postgresql.log.1"));
    assertThat(older).isLessThan(25L << 20);
    assertThat(older + Files.size(control.resolve("postgresql.log"))).isEqualTo(30_000_000);
  }

  /** Runs the script as the guardian's server, and waits until the log's writer has ended. */
  private static int guard(Path control, String script) throws Exception {
    var path = control.toString();
    var guardian =
        new ProcessBuilder(
                TestInstance.GUARDIAN.toString(),
                "--control",
                path,
                "--data",
                path,
                "--",
                "sh",
                "-c",
                script)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    var status = guardian.waitFor();
    TestHost.eventually(
        "the writer has ended",
        () ->
            ProcessHandle.allProcesses()
                .noneMatch(it -> it.info().commandLine().orElse("").contains(path)));
    return status;
  }

  @Test
  void theAgentTruncatesAFileThatItsWriterHasNotRotated() throws Exception {
    try (var server = TestInstance.create()) {
      var _ = server.primary();
      var log = new LogRotation(server.home.controlDir());
      var file = server.home.serverLog();
      print(server, "x".repeat(50_000) + "before");

      log.rotateAbove(10_000);
      print(server, "after");
      log.rotateAbove(10_000);

      assertThat(file).content().contains("after").hasSizeLessThan(10_000);
      assertThat(Path.of(file + ".1")).hasSize(20_000).content().contains("before");
    }
  }

  @Test
  void theLogContinuesAfterItsDiskWasFull() throws Exception {
    try (var server = TestInstance.create();
        var volume = TestMount.ownerOnly(server.home.controlDir(), 2)) {
      var filler = Files.write(volume.path().resolve("filler"), new byte[1 << 20]);
      var _ = server.primary();
      try (var connection = server.connect()) {
        Sql.execute(connection, "DO $$ BEGIN RAISE LOG '%', repeat('x', 2000000); END $$");
      }
      Files.delete(filler);

      print(server, "after");
    }
  }

  private static void print(TestInstance server, String text) throws Exception {
    try (var connection = server.connect()) {
      Sql.execute(
          connection, "SET log_min_error_statement = panic; SET log_error_verbosity = terse");
      Sql.execute(connection, "DO $$ BEGIN RAISE LOG '%s'; END $$".formatted(text));
    }
    TestHost.eventually(
        "it is logged", () -> Files.readString(server.home.serverLog()).contains(text + "\n"));
  }
}
