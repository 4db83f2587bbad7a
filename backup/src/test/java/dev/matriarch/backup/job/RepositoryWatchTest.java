package dev.matriarch.backup.job;

import static dev.matriarch.backup.job.BackedUpServer.ALONE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.status.backup.BackupReport.Repository;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("archive")
class RepositoryWatchTest {
  @TempDir private Path folder;

  @Test
  void walThatIsDroppedWithoutAnErrorIsSoonFoundMissing() throws IOException {
    BackedUpServer.run(Scenario.class, folder, "newest");
  }

  record Scenario() {
    static void main(String[] arguments) throws Exception {
      try (var server = BackedUpServer.start(arguments)) {
        var host = server.host();
        server.good("full", ALONE);
        var watch = server.watch();
        var task =
            RepeatedCheck.loop("watch", new Problems(), () -> watch.run(Duration.ofMillis(100)));
        try {
          TestHost.eventually("the first check", () -> watch.known().isPresent());
          assertThat(watch.known().flatMap(Repository::hole)).isEmpty();

          server.configure("archive-push-queue-max=1MB");
          host.execute("CREATE TABLE t ()");
          var dropped = host.query("SELECT pg_walfile_name(pg_switch_wal())");
          host.execute("DROP TABLE t");
          watch.advance(Lsn.parse(host.query("SELECT pg_current_wal_insert_lsn()")));

          TestHost.eventually(
              "the hole",
              () -> watch.known().flatMap(Repository::hole).equals(Optional.of(dropped)));
        } finally {
          task.interrupt();
        }
      }
      System.out.println("passed");
    }
  }
}
