package dev.matriarch.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.FrozenDisk;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.WalDirectory;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.WritePath.Fault;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The result of a single write probe on a real server. */
@Tag("postgres")
class WriteProbeTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private volatile OptionalInt backend = OptionalInt.empty();

  private CommitAnswer attempt(TestInstance instance, Optional<Lsn> last, boolean due) {
    return probe(instance, PATIENCE).attempt(last, due, it -> backend = OptionalInt.of(it));
  }

  private static WriteProbe probe(TestInstance instance, Duration timeout) {
    var superuser = new Credentials("postgres", Optional.empty());
    var server = PgConnection.to(new Endpoint("127.0.0.1", instance.port), superuser);
    return new WriteProbe(server, timeout);
  }

  private static Lsn written(CommitAnswer answer) {
    assertThat(answer).isInstanceOf(CommitAnswer.Written.class);
    return ((CommitAnswer.Written) answer).flushed();
  }

  private static Lsn flushed(TestInstance instance) throws SQLException {
    return Lsn.parse(instance.query("SELECT pg_current_wal_flush_lsn()"));
  }

  @Test
  void anIdleServerCommitsWhenItIsDueAndOnlyThen() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.primary();
      var first = written(attempt(instance, Optional.empty(), true));
      var before = flushed(instance);
      assertThat(attempt(instance, Optional.of(before), false))
          .isEqualTo(new CommitAnswer.Idle(before));
      assertThat(flushed(instance)).isEqualTo(before);
      assertThat(written(attempt(instance, Optional.of(before), true))).isGreaterThan(first);
      assertThat(flushed(instance).bytes() - before.bytes()).as("bytes of WAL").isLessThan(400);
    }
  }

  @Test
  void commitsOfOtherSessionsMakeAProbeWriteUnnecessary() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.primary();
      var last = written(attempt(instance, Optional.empty(), true));
      instance.query("SELECT pg_logical_emit_message(true, 'test', '')");
      var end = flushed(instance);
      assertThat(attempt(instance, Optional.of(last), true))
          .isEqualTo(new CommitAnswer.Written(end));
      assertThat(flushed(instance)).isEqualTo(end);
    }
  }

  @Test
  void aServerThatArchivesByTimeGetsNoSegmentForItsIdleness() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.configure("archive_mode", "on");
      instance.configure("archive_command", "true");
      instance.configure("archive_timeout", "60");
      instance.primary();
      var end = flushed(instance);
      assertThat(attempt(instance, Optional.of(end), true)).isEqualTo(new CommitAnswer.Idle(end));
      assertThat(flushed(instance)).isEqualTo(end);
    }
  }

  @Test
  void aCommitThatWaitsForAStandbyIsNoSickness() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.configure("synchronous_standby_names", "nobody");
      instance.primary();
      assertThat(
              CompletableFuture.supplyAsync(() -> attempt(instance, Optional.empty(), true))
                  .get(10, TimeUnit.SECONDS))
          .isInstanceOf(CommitAnswer.Written.class);
    }
  }

  @Test
  void aFrozenPostmasterAnswersNoNewConnectionWhileOpenSessionsKeepWorking() throws Exception {
    try (var instance = TestInstance.create()) {
      var guardian = instance.primary();
      try (var open = instance.connect();
          var statement = open.createStatement()) {
        guardian.postmaster().signal(PosixCalls.SIGSTOP);
        var attempt =
            CompletableFuture.supplyAsync(() -> attempt(instance, Optional.empty(), true));
        assertThat(TestInstance.survives(guardian, Duration.ofSeconds(1))).isTrue();
        assertThat(attempt).isNotDone();
        assertThat(backend).isEmpty();
        assertThat(WriteProbe.waitsForCpu(guardian.postmaster(), backend, Duration.ZERO)).isFalse();
        statement.execute("SELECT pg_logical_emit_message(true, 'test', '')");
        assertThat(probe(instance, Duration.ofSeconds(1)).attempt(Optional.empty(), true, _ -> {}))
            .isEqualTo(new CommitAnswer.Failed(Fault.SILENT, "PostgreSQL does not respond"));
        guardian.postmaster().signal(PosixCalls.SIGCONT);
        assertThat(attempt.get(10, TimeUnit.SECONDS)).isInstanceOf(CommitAnswer.Written.class);
      }
    }
  }

  @Test
  void aSleepingAttemptWaitsForCpusThatOthersSaturateUnlessAProcessIsBlocked() throws Exception {
    var count = Runtime.getRuntime().availableProcessors() + 1;
    var script = "yes >/dev/null & ".repeat(count) + "wait";
    var shell = new ProcessBuilder("nice", "-n", "19", "sh", "-c", script).start();
    try {
      var parent = ProcessId.of((int) shell.pid()).orElseThrow();
      var asleep = OptionalInt.of(Integer.MAX_VALUE);
      TestHost.eventually("saturated", () -> WriteProbe.waitsForCpu(parent, asleep, Duration.ZERO));
      parent.signal(PosixCalls.SIGSTOP);
      TestHost.eventually("stopped", parent::isBlocked);
      assertThat(WriteProbe.waitsForCpu(parent, asleep, Duration.ZERO)).isFalse();
    } finally {
      ProcessId.of((int) shell.pid()).ifPresent(ServerProcesses::killAll);
    }
  }

  @Test
  void aFrozenPostmasterIsStoppedCleanly() throws Exception {
    try (var instance = TestInstance.create()) {
      var guardian = instance.primary();
      guardian.postmaster().signal(PosixCalls.SIGSTOP);
      assertThat(instance.stop(PgStop.Mode.FAST)).isInstanceOf(Outcome.Done.class);
      assertThat(instance.control().state()).isEqualTo(ControlData.State.SHUT_DOWN);
    }
  }

  @Test
  void aCommitDoesNotReturnWhileTheDiskHangs() throws Exception {
    try (var disk = FrozenDisk.make();
        var instance = TestInstance.in(disk.root)) {
      var guardian = instance.primary();
      assertThat(attempt(instance, Optional.empty(), true))
          .isInstanceOf(CommitAnswer.Written.class);
      disk.freeze();
      var attempt = CompletableFuture.supplyAsync(() -> attempt(instance, Optional.empty(), true));
      assertThat(TestInstance.survives(guardian, Duration.ofSeconds(1))).isTrue();
      assertThat(attempt).isNotDone();
      assertThat(WriteProbe.waitsForCpu(guardian.postmaster(), backend, Duration.ZERO)).isFalse();
      disk.thaw();
      assertThat(attempt.get(10, TimeUnit.SECONDS)).isInstanceOf(CommitAnswer.Written.class);
    }
  }

  @Test
  void exhaustedConnectionsAreNoCommitFailure() throws Exception {
    try (var instance = TestInstance.create()) {
      instance.configure("max_connections", "12");
      instance.configure("superuser_reserved_connections", "2");
      instance.configure("max_wal_senders", "4");
      instance.primary();
      var taken = new ArrayList<Connection>();
      try {
        assertThat(takeAll(instance, taken).getSQLState()).isEqualTo("53300");
        assertThat(attempt(instance, Optional.empty(), true))
            .isInstanceOf(CommitAnswer.Refused.class);
      } finally {
        for (var connection : taken) {
          connection.close();
        }
      }
    }
  }

  private static SQLException takeAll(TestInstance instance, List<Connection> taken) {
    try {
      while (true) {
        taken.add(instance.connect());
      }
    } catch (SQLException e) {
      return e;
    }
  }

  @Test
  void aServerThatIsDownOrAStandbyIsNotJudged() throws Exception {
    try (var instance = TestInstance.create()) {
      assertThat(attempt(instance, Optional.empty(), true))
          .isInstanceOf(CommitAnswer.NotServing.class);
      instance.standby();
      assertThat(attempt(instance, Optional.empty(), true))
          .isInstanceOf(CommitAnswer.NotServing.class);
    }
  }

  @Test
  void errorsAreClassifiedByTheirSqlState() {
    assertThat(WriteProbe.classify(new SQLException("no room\nmore", "53100")))
        .isEqualTo(new CommitAnswer.Failed(Fault.FULL, "no room"));
    assertThat(WriteProbe.classify(new SQLException("i/o", "58030")))
        .isEqualTo(new CommitAnswer.Failed(Fault.BROKEN, "i/o"));
    assertThat(WriteProbe.classify(new SQLException("odd", "XX000")))
        .isEqualTo(new CommitAnswer.Failed(Fault.BROKEN, "odd"));
    for (var state : new String[] {"57P01", "57P02", "57P03", "08001", "08006"}) {
      assertThat(WriteProbe.classify(new SQLException("gone", state)))
          .isEqualTo(new CommitAnswer.NotServing("gone"));
    }
    for (var state : new String[] {"53300", "28P01", "53200", "25006", null}) {
      assertThat(WriteProbe.classify(new SQLException("no", state)))
          .isEqualTo(new CommitAnswer.Refused("no"));
    }
  }

  @Test
  void roomIsMeasuredInSegments() throws Exception {
    try (var disk = FrozenDisk.make();
        var instance = TestInstance.in(disk.root)) {
      var space = WalDirectory.space(instance.dataDir).orElseThrow();
      assertThat(space.segmentBytes()).isEqualTo(1 << 20);
      assertThat(space.hasAmpleSpace()).isTrue();
      assertThat(space.isFull()).isFalse();
      disk.fill();
      var full = WalDirectory.space(instance.dataDir).orElseThrow();
      assertThat(full.isFull()).isTrue();
      assertThat(full.hasAmpleSpace()).isFalse();
      assertThat(WalDirectory.space(instance.dataDir.resolve("absent"))).isEmpty();
    }
  }
}
