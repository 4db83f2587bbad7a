package dev.matriarch.postgres.process;

import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static dev.matriarch.postgres.PgFixture.assertDone;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class ArchiveCommandsTest {
  private PgFixture fixture;
  private Node a;

  @BeforeEach
  void open() throws Exception {
    fixture = new PgFixture();
    a = fixture.primary("a");
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void aStopDoesNotWaitForTheArchiveAndTheSegmentIsArchivedAfterTheNextStart() throws Exception {
    a.stop();
    a.configure("archive_mode = on", "archive_command = " + ParameterText.quote(hanging(a)));
    a.start();
    a.execute("CREATE TABLE t AS SELECT 1");
    var segment = a.query("SELECT pg_walfile_name(pg_switch_wal())");
    var command = awaitHanging(a);

    assertDone(stop(a));

    assertThat(command.alive()).isFalse();
    assertThat(ControlFile.read(a.dataDir()).map(ControlData::state))
        .contains(ControlData.State.SHUT_DOWN);
    a.configure("archive_command = 'cp %%p %s/%%f'".formatted(a.home()));
    a.start();
    eventually(() -> Files.exists(a.home().resolve(segment)));
  }

  @Test
  void aStandbyStopsThoughItsCleanupCommandHangs() throws Exception {
    var b = fixture.copy("b", a);
    b.follow(a);
    b.configure("archive_cleanup_command = " + ParameterText.quote(hanging(b)));
    b.start();
    a.execute("CREATE TABLE t AS SELECT 1; CHECKPOINT");
    var end = a.query("SELECT pg_current_wal_lsn()");
    eventually(() -> b.query("SELECT pg_last_wal_replay_lsn() >= '%s'".formatted(end)).equals("t"));

    assertDone(stop(b));

    assertThat(marker(b)).as("the command ran").exists();
    assertThat(ControlFile.read(b.dataDir()).map(ControlData::state))
        .contains(ControlData.State.SHUT_DOWN_IN_RECOVERY);
  }

  @Test
  void aPromotionCompletesWhenItsEndCommandIsCanceled() throws Exception {
    var b = fixture.copy("b", a);
    b.follow(a);
    b.configure(
        "recovery_end_command = " + ParameterText.quote(ArchiveCommands.cancelableEnd(hanging(b))));
    b.start();
    var startup = startup(b);
    var promotion = new FutureTask<>(() -> b.promote(1, 2));
    Thread.ofVirtual().start(promotion);
    awaitHanging(b);

    assertThat(ArchiveCommands.cancelRestore(startup, Duration.ZERO)).isFalse();
    ArchiveCommands.cancelEnd(startup, Duration.ZERO);

    assertThat(promotion.get()).isInstanceOf(Promote.Result.Promoted.class);
  }

  /** 255 is ssh's status without its host. PostgreSQL treats all above 125 as fatal. */
  @ParameterizedTest
  @ValueSource(strings = {"exit 255", "no-such-program", "sh -c 'kill -9 $$'"})
  void aStandbyStreamsAndIsPromotedThoughItsCommandsFail(String command) throws Exception {
    var b = fixture.copy("b", a);
    b.follow(a);
    b.configure(
        "restore_command = " + ParameterText.quote(ArchiveCommands.cancelableRestore(command)),
        "recovery_end_command = " + ParameterText.quote(ArchiveCommands.cancelableEnd(command)));

    b.start();

    PgFixture.awaitStreaming(b, a);
    assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
  }

  /** From PostgreSQL 19 on, the server itself would. */
  @Test
  void aPromotionDoesNotWaitForTheArchiveCommand() throws Exception {
    var b = fixture.copy("b", a);
    b.follow(a);
    b.configure("archive_mode = always", "archive_command = " + ParameterText.quote(hanging(b)));
    b.start();
    a.execute("CREATE TABLE t AS SELECT 1; SELECT pg_switch_wal(); INSERT INTO t VALUES (2)");
    awaitHanging(b);

    assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
  }

  @Test
  void aRestoreCommandWithoutTheTrapIsLeftAlone() throws Exception {
    var b = fixture.copy("b", a);
    b.follow(a);
    b.configure("restore_command = 'test -e ../hangs && { %s; }; false'".formatted(hanging(b)));
    b.start();
    PgFixture.awaitStreaming(b, a);
    Files.createFile(b.home().resolve("hangs"));
    a.stop();
    var command = awaitHanging(b);

    assertThat(ArchiveCommands.cancelRestore(startup(b), Duration.ZERO)).isFalse();
    assertThat(command.alive()).isTrue();
  }

  private static Outcome stop(Node node) {
    return new PgStop(node.dataDir(), PgStop.Mode.FAST, PATIENCE.dividedBy(3)).run();
  }

  private static ProcessId startup(Node node) {
    var postmaster = RunningPostmaster.find(node.dataDir()).orElseThrow().process();
    return ServerProcesses.startup(postmaster).orElseThrow();
  }

  private static Path marker(Node node) {
    return node.home().resolve("hanging");
  }

  /** A command with a child, whose process ID is in the marker. */
  private static String hanging(Node node) {
    return "sleep 1000 & echo $! >%1$s.new; mv %1$s.new %1$s; wait".formatted(marker(node));
  }

  private static ProcessId awaitHanging(Node node) throws Exception {
    eventually(() -> Files.exists(marker(node)));
    return ProcessId.of(Integer.parseInt(Files.readString(marker(node)).strip())).orElseThrow();
  }
}
