package dev.matriarch.postgres.process;

import static dev.matriarch.postgres.TestHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.FrozenDisk;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The processes that remain when a server with a hung disk is killed. */
@Tag("postgres")
class StuckProcessTest {
  private static final Duration SOON = Duration.ofMillis(200);

  private static int commit(TestInstance instance) {
    try (var connection = instance.connect();
        var statement = connection.createStatement()) {
      statement.execute("SELECT pg_logical_emit_message(true, 'test', '')");
      return 0;
    } catch (SQLException e) {
      return -1;
    }
  }

  /** Returns the committing backend once it is blocked on the disk. */
  private static ProcessId waiting(TestInstance instance) throws Exception {
    var found = new ArrayList<ProcessId>();
    eventually(
        "a backend waits for its disk",
        () -> {
          found.clear();
          committing(instance).filter(StuckProcessTest::waits).ifPresent(found::add);
          return !found.isEmpty();
        });
    return found.getFirst();
  }

  private static boolean waits(ProcessId process) {
    try {
      var stat = Files.readString(Path.of("/proc/%d/stat".formatted(process.pid())));
      return stat.charAt(stat.lastIndexOf(')') + 2) == 'D';
    } catch (IOException ended) {
      return false;
    }
  }

  private static Optional<ProcessId> committing(TestInstance instance) throws SQLException {
    var pid =
        instance.query(
            """
            SELECT coalesce(max(pid), 0) FROM pg_stat_activity
             WHERE query LIKE '%emit_message%' AND pid <> pg_backend_pid()\
            """);
    return ProcessId.of(Integer.parseInt(pid));
  }

  @Test
  void aBackendThatWaitsForItsDiskCountsAsStuckOnlyAfterSigkill() throws Exception {
    try (var disk = FrozenDisk.make();
        var instance = TestInstance.in(disk.root)) {
      instance.primary();
      commit(instance);
      disk.freeze();
      var commit = CompletableFuture.supplyAsync(() -> commit(instance));
      var backend = waiting(instance);
      assertThat(backend.isStuckInKernel()).isFalse();
      assertThat(RunningPostmaster.isStuckInKernel(instance.dataDir)).isFalse();
      backend.signal(PosixCalls.SIGTERM);
      assertThat(backend.isStuckInKernel()).as("by a signal that it could live through").isFalse();
      backend.signal(PosixCalls.SIGKILL);
      assertThat(backend.isStuckInKernel()).isTrue();
      assertThat(RunningPostmaster.isStuckInKernel(instance.dataDir))
          .as("while its postmaster runs")
          .isFalse();
      disk.thaw();
      assertThat(commit.get(20, TimeUnit.SECONDS)).isEqualTo(-1);
    }
  }

  @Tag("timing")
  @Test
  void aServerWithAHungDiskCountsAsStoppedButBlocksAStartUntilItExits() throws Exception {
    try (var disk = FrozenDisk.make();
        var instance = TestInstance.in(disk.root)) {
      instance.primary();
      commit(instance);
      disk.freeze();
      var commit = CompletableFuture.supplyAsync(() -> commit(instance));
      var _ = waiting(instance);
      var began = System.nanoTime();
      var stopped = new PgStop(instance.dataDir, PgStop.Mode.IMMEDIATE, SOON).run();
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(3));
      assertThat(stopped)
          .isInstanceOfSatisfying(
              Outcome.Done.class, it -> assertThat(it.detail()).contains("stuck in the kernel"));
      assertThat(RunningPostmaster.isStuckInKernel(instance.dataDir)).isTrue();
      assertThat(commit).as("the client of a killed server").isNotDone();
      assertThat(RunningPostmaster.in(instance.dataDir)).isPresent();
      disk.thaw();
      assertThat(commit.get(20, TimeUnit.SECONDS)).as("an acknowledgement").isEqualTo(-1);
      eventually("all has ended", () -> RunningPostmaster.in(instance.dataDir).isEmpty());
      assertThat(RunningPostmaster.isStuckInKernel(instance.dataDir)).isFalse();
      instance.primary();
    }
  }
}
