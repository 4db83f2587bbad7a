package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.awaitStreaming;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.InstanceStatus.Standby;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Divergence.LeaderWal;
import dev.matriarch.protocol.timeline.Divergence.LocalWal;
import dev.matriarch.protocol.timeline.TimelineHistory.Ancestor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class PromoteTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  private PgFixture fixture;
  private Node a;
  private Node b;

  @BeforeEach
  void open() throws Exception {
    fixture = new PgFixture();
    a = fixture.primary("a");
    b = fixture.standby("b", a);
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Tag("server")
  @Test
  void promotionTakesTheReservedTimelineAndStandbysFollowByReload() throws Exception {
    var c = fixture.standby("c", a);
    a.execute("CREATE TABLE t (n int)");
    a.execute("INSERT INTO t VALUES (1)");
    var caughtUp = replication(a).identifySystem().position();
    eventually(() -> replication(b).identifySystem().position().compareTo(caughtUp) >= 0);
    eventually(() -> replication(c).identifySystem().position().compareTo(caughtUp) >= 0);
    a.kill();

    assertThat(b.promote(1, 4)).isInstanceOf(Promote.Result.Promoted.class);
    b.execute("INSERT INTO t VALUES (2)");
    assertThat(b.timeline()).isEqualTo(4);
    c.followByReload(b);
    awaitStreaming(c, b);
    eventually(() -> c.query("SELECT sum(n) FROM t").equals("3"));
    assertThat(replication(c).identifySystem().position().timeline()).isEqualTo(4);
    assertThat(((Standby) c.status().role()).timeline()).isEqualTo(4);

    var history = replication(b).timelineHistory(4).orElseThrow();
    assertThat(history.ancestors()).extracting(Ancestor::timeline).containsExactly(1);
    assertThat(replication(b).timelineHistory(3).orElseThrow().ancestors()).isEmpty();
    assertThat(replication(b).timelineHistory(5)).isEmpty();
    var former = new LocalWal(Divergence.Origin.REPLICA, caughtUp);
    assertThat(Divergence.judge(former, new LeaderWal(4, history)))
        .isEqualTo(new Divergence.Behind());

    // A promoted server keeps the reserved history files; the next start does not remove them.
    PgFixture.assertDone(b.numbers().clear());
    assertThat(b.dataDir().resolve("pg_wal/00000003.history")).isEmptyFile();

    restart(c);
    awaitStreaming(c, b);
    b.kill();
    assertThat(c.promote(4, 5)).isInstanceOf(Promote.Result.Promoted.class);
    assertThat(c.query("SELECT sum(n) FROM t")).isEqualTo("3");
  }

  @Test
  void aStandbyWithoutTheRequiredWalStaysAStandby() throws Exception {
    b.configure("primary_conninfo = ''");
    restart(b);
    a.execute("CREATE TABLE t (n int)");

    assertThat(promoteWith(replication(a).identifySystem().position()))
        .isInstanceOfSatisfying(
            Promote.Result.NotPromoted.class,
            it -> assertThat(it.why()).contains("but this member was elected with"));
    assertThat(b.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    assertThat(b.dataDir().resolve("promote")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT pg_wal_replay_pause()",
        "ALTER SYSTEM SET recovery_min_apply_delay = '1h'"
      })
  void heldReplayIsReleasedUntilItHasTheRequiredWal(String hold) throws Exception {
    b.execute(hold);
    b.execute("SELECT pg_reload_conf()");
    a.execute("CREATE TABLE t AS SELECT 1 AS n");
    var end = replication(a).identifySystem().position();
    eventually(() -> replication(b).identifySystem().position().compareTo(end) >= 0);
    a.kill();

    assertThat(promoteWith(end)).isInstanceOf(Promote.Result.Promoted.class);
    assertThat(b.query("SELECT n FROM t")).isEqualTo("1");
  }

  /** A suspended process stands for a busy one, and keeps the signals that it is sent. */
  @Test
  void replayThatIsNotWaitingIsNotInterrupted() throws Exception {
    var pid =
        Integer.parseInt(
            b.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'"));
    var startup = ProcessId.of(pid).orElseThrow();
    startup.signal(PosixCalls.SIGSTOP);
    try (var connection = b.connect()) {
      eventually(() -> PgFixture.isStopped(pid));
      assertThat(
              new ReplayWait(b.dataDir(), connection, Duration.ofMillis(300)).untilRecoveryEnds())
          .isPresent();
      // The lowest bit is SIGHUP.
      assertThat(Files.readString(Path.of("/proc/%d/status".formatted(pid))))
          .containsPattern("ShdPnd:.*[02468ace]\\n");
    } finally {
      startup.signal(PosixCalls.SIGCONT);
    }
  }

  private Promote.Result promoteWith(Position end) throws Exception {
    var conf = new PgConf(ConfLocation.of(b.settings()), TestPrograms.BINARIES.version());
    try (var connection = b.connect()) {
      return new Promote(b.numbers(), new TreeSet<>(), Optional.of(new Promote.Required(end, conf)))
          .run(connection, 1, 2, LONG);
    }
  }

  /**
   * The promotion is requested after replay has asked for a WAL receiver, and before that has
   * started.
   */
  @Tag("timing")
  @Test
  void promotionDoesNotWaitForTheWalRetrieveRetryInterval() throws Exception {
    b.configure("wal_retrieve_retry_interval = '4s'");
    b.execute("SELECT pg_reload_conf()");
    var postmaster = RunningPostmaster.find(b.dataDir()).orElseThrow().process();
    try (var connection = b.connect()) {
      postmaster.signal(PosixCalls.SIGSTOP);
      a.kill();
      eventually(
          () -> ServerProcesses.walReceivers(postmaster).stream().noneMatch(ProcessId::alive));
      var promotion =
          CompletableFuture.supplyAsync(
              () -> new Promote(b.numbers(), new TreeSet<>()).run(connection, 1, 2, LONG));
      eventually(() -> Files.exists(b.dataDir().resolve("promote")));
      postmaster.signal(PosixCalls.SIGCONT);
      assertThat(promotion.get())
          .isInstanceOfSatisfying(
              Promote.Result.Promoted.class,
              it -> assertThat(it.took()).isLessThan(Duration.ofSeconds(2)));
    } finally {
      postmaster.signal(PosixCalls.SIGCONT);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          relation                 | ALTER TABLE t ADD m int    | SELECT 1
          RecoveryConflictSnapshot | DELETE FROM t WHERE n = 1  | VACUUM t
          Buffer%                  | BEGIN; INSERT INTO t VALUES (0); ROLLBACK | VACUUM t
          """)
  void aReaderThatBlocksReplayIsTerminatedAndAnIdleSessionStays(
      String conflict, String change, String cleanup) throws Exception {
    b.configure("max_standby_streaming_delay = -1", "max_standby_archive_delay = -1");
    b.execute("SELECT pg_reload_conf()");
    a.execute("CREATE TABLE t AS SELECT generate_series(1, 10) AS n");
    eventually(() -> b.query("SELECT count(*) FROM pg_class WHERE relname = 't'").equals("1"));
    try (var reader = b.connect();
        var idle = b.connect();
        var agent = b.connect()) {
      Sql.execute(reader, "BEGIN; DECLARE c CURSOR FOR SELECT * FROM t; FETCH c");
      a.execute(change);
      a.execute(cleanup);
      a.execute("CREATE TABLE later ()");
      var waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event LIKE '" + conflict + "'";
      eventually(() -> b.query(waits + " AND backend_type = 'startup'").equals("1"));
      a.stop();

      assertThat(new Promote(b.numbers(), new TreeSet<>()).run(agent, 1, 2, LONG))
          .isInstanceOf(Promote.Result.Promoted.class);
      b.execute("TABLE later");
      assertThat(reader.isValid(0)).isFalse();
      assertThat(idle.isValid(0)).isTrue();
    }
  }

  /**
   * A server that archives ends its recovery only when its WAL is summarized. The summarizer's
   * sleep doubles each time that it wakes and finds nothing, up to 30 s.
   */
  @Test
  void promotionDoesNotWaitForASleepingWalSummarizer() throws Exception {
    summarizeAndArchive();
    restart(b);
    a.execute("CREATE TABLE t ()");
    var end = a.query("SELECT pg_current_wal_flush_lsn()");
    var state = " FROM pg_get_wal_summarizer_state()";
    eventually(() -> b.query("SELECT pending_lsn >= '" + end + "'" + state).equals("t"));
    a.kill();
    var pid = Integer.parseInt(b.query("SELECT summarizer_pid" + state));
    var summarizer = ProcessId.of(pid).orElseThrow();
    for (var n = 0; n < 10; n++) {
      var sleep = summarizer.sleep();
      summarizer.signal(PosixCalls.SIGUSR1);
      eventually(() -> summarizer.sleep().filter(it -> !sleep.equals(Optional.of(it))).isPresent());
    }

    try (var connection = b.connect()) {
      assertThat(new Promote(b.numbers(), new TreeSet<>()).run(connection, 1, 2, LONG))
          .isInstanceOf(Promote.Result.Promoted.class);
    }
  }

  @Test
  void aStandbyWithoutConnectionsIsPromotedAlthoughItHasNoWalSummarizer() throws Exception {
    summarizeAndArchive();
    a.execute("CREATE TABLE t AS SELECT 1 AS n");
    var end = replication(a).identifySystem().position();
    eventually(() -> replication(b).identifySystem().position().compareTo(end) >= 0);
    b.configure("hot_standby = off", "primary_conninfo = ''");
    restart(b);
    var conf = new PgConf(ConfLocation.of(b.settings()), TestPrograms.BINARIES.version());

    assertThat(
            new Promote(b.numbers(), new TreeSet<>(), Optional.of(new Promote.Required(end, conf)))
                .runWithoutSession(PgConnection.to(b.endpoint(), PgFixture.SUPERUSER), 1, 2, LONG))
        .isInstanceOf(Promote.Result.Promoted.class);

    b.execute("INSERT INTO t VALUES (2); CHECKPOINT");
    var summarized = "SELECT summarized_tli FROM pg_get_wal_summarizer_state()";
    eventually(() -> b.query(summarized).equals("2"));
    assertThat(b.query("SELECT sum(n) FROM t")).isEqualTo("3");
  }

  private void summarizeAndArchive() throws Exception {
    assumeTrue(Integer.parseInt(b.query("SHOW server_version_num")) >= 170_000);
    b.configure("summarize_wal = on", "archive_mode = on", "archive_command = 'true'");
  }

  /** A slow archive simulates a large amount of WAL. Large records are not read ahead. */
  @Test
  void replayThatMovesIsWaitedForHoweverLongItTakes() throws Exception {
    b.stop();
    for (var n = 0; n < 6; n++) {
      a.execute("SELECT pg_logical_emit_message(false, '', repeat('x', 1000000))");
      a.execute("SELECT pg_switch_wal()");
    }
    var end = Lsn.parse(a.query("SELECT pg_current_wal_flush_lsn()"));
    a.stop();
    var archive = a.dataDir().resolve("pg_wal");
    b.configure(
        "restore_command = 'test -e %1$s/%%f && sleep 0.3 && cp %1$s/%%f %%p'".formatted(archive));
    b.start();
    var standstill = Duration.ofSeconds(1);
    try (var connection = b.connect()) {
      assertThat(new Promote(b.numbers(), new TreeSet<>()).run(connection, 1, 2, standstill))
          .isInstanceOfSatisfying(
              Promote.Result.Promoted.class, it -> assertThat(it.took()).isGreaterThan(standstill));
    }
    assertThat(Lsn.parse(b.query("SELECT pg_current_wal_flush_lsn()"))).isGreaterThan(end);
  }

  @Test
  void leftoverTimelineReservationsAreClearedBeforeTheNextStart() throws Exception {
    var foreign = Files.createFile(b.dataDir().resolve("pg_wal/00000009.history"));
    PgFixture.assertDone(b.numbers().reserve(1, 4));
    var reserved = b.dataDir().resolve("pg_wal/00000002.history");
    assertThat(reserved).isEmptyFile();
    assertThat(FileOwner.like(reserved)).isEqualTo(FileOwner.like(b.dataDir()));
    b.kill();

    PgFixture.assertDone(b.numbers().clear());
    assertThat(reserved).doesNotExist();
    assertThat(foreign).exists();
    Files.delete(foreign);
    b.start();
    awaitStreaming(b, a);
    assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
  }

  @Test
  void aFailedPromotionLeavesNoTimelineReservations() throws Exception {
    var lone = a.promote(1, 4);
    assertThat(lone)
        .isInstanceOfSatisfying(
            Promote.Result.NotPromoted.class,
            it -> assertThat(it.why()).contains("not in recovery"));
    assertThat(a.dataDir().resolve("pg_wal/00000002.history")).doesNotExist();
    assertThat(a.timeline()).isEqualTo(1);
  }

  @Test
  void promotionToAnUnexpectedTimelineIsDetected() throws Exception {
    b.stop();
    b.configure("restore_command = 'cp %s/%%f %%p'".formatted(b.home()));
    b.start();
    awaitStreaming(b, a);
    // Only the archive knows this timeline, and PostgreSQL skips its number.
    var archived = b.home().resolve("00000002.history");
    Files.writeString(archived, "");
    PgFixture.own(archived);
    assertThat(b.promote(1, 2))
        .isEqualTo(new Promote.Result.WrongTimeline("PostgreSQL is on timeline 3, expected 2"));
  }

  @Test
  void usedOrOlderTimelinesAreRefused() throws Exception {
    assertThat(b.promote(1, 1)).isInstanceOf(Promote.Result.NotPromoted.class);
    assertThat(b.promote(2, 1)).isInstanceOf(Promote.Result.NotPromoted.class);
    assertThat(b.promote(1, 1_000_000)).isInstanceOf(Promote.Result.NotPromoted.class);
    Files.writeString(b.dataDir().resolve("pg_wal/00000003.history"), "1\t0/1\tr\n");
    assertThat(b.promote(1, 3))
        .isInstanceOfSatisfying(
            Promote.Result.NotPromoted.class,
            it -> assertThat(it.why()).contains("has already been used"));
  }

  private static void restart(Node node) {
    node.stop();
    node.start();
  }

  private static ReplicationProtocol replication(Node node) throws SQLException {
    return new ReplicationProtocol(PgConnection.to(node.endpoint(), PgFixture.REPLICATION));
  }
}
