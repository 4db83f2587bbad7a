package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.connection.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class LogRotationTest {
  @Test
  void aRunningServerContinuesInAnEmptyFileAndTheNewestLinesAreKept() throws Exception {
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
