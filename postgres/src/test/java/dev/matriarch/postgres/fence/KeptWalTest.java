package dev.matriarch.postgres.fence;

import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.wal.KeptWalFiles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The standby c is behind, and fetches from the WAL that a diverged server has kept. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class KeptWalTest {
  private static final long ID = -7;

  private FencedPair pair;
  private Node a;
  private Node b;
  private FencedNode c;
  private Position behind;

  @BeforeEach
  void open() throws Exception {
    pair = new FencedPair();
    a = pair.primary;
    b = pair.standby.node;
    c = pair.another("c");
    a.execute("CREATE TABLE t AS SELECT 1 AS n");
    awaitSum(c.node, 1);
    behind = c.fenced().position();
  }

  @AfterEach
  void close() throws Exception {
    c.close();
    pair.close();
  }

  @Test
  void theCopyHasWholeRecordsUpToTheForkAndOutlivesTheData() throws Exception {
    var inRecord =
        a.query("SELECT pg_logical_emit_message(true, '', repeat('x', 20000000)) - 1000");
    a.execute("INSERT INTO t VALUES (2); CHECKPOINT");
    var history = fork(a, b, 3, 1);
    var files = filesOf(a);

    var kept = files.keep(ID, history, Lsn.parse(inRecord)).wal();
    DurableFiles.deleteContent(a.dataDir());

    assertThat(kept).isEqualTo(new KeptWal(ID, new Position(1, history.forkOf(1).orElseThrow())));
    assertThat(files.keep(ID, history, Lsn.ZERO).wal()).as("a repeated rewind").isEqualTo(kept);
    files.deleteUnlessNeeded(a.mark());
    assertThat(files.read()).contains(kept);
    assertFetches(files, 3);
    files.delete();
    assertThat(files.read()).isEmpty();
    assertThat(files.directory()).doesNotExist();
  }

  @Test
  void aStandbyOnAnEarlierTimelineFetchesTheLaterOne() throws Exception {
    var d = pair.fixture.standby("d", a);
    d.followByReload(b);
    a.execute("INSERT INTO t VALUES (2)");
    fork(a, b, 3, 1);
    b.execute("INSERT INTO t VALUES (4)");
    var history = fork(b, d, 7, 2);
    var files = filesOf(b);

    assertThat(files.keep(ID, history, Lsn.ZERO).wal().end().timeline()).isEqualTo(2);
    DurableFiles.deleteContent(b.dataDir());

    assertFetches(files, 7);
  }

  @Test
  void theCopyEndsWhereThisServerLeftATimelineOnWhichTheLeaderWentOn() throws Exception {
    var d = pair.fixture.standby("d", a);
    a.execute("INSERT INTO t VALUES (2)");
    awaitSum(b, 3);
    assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
    b.execute("INSERT INTO t VALUES (100)");
    b.stop();
    a.execute("INSERT INTO t VALUES (4)");
    awaitSum(d, 7);
    assertThat(d.promote(1, 3)).isInstanceOf(Promote.Result.Promoted.class);
    var files = filesOf(b);

    var kept = files.keep(ID, history(d, 3), behind.lsn()).wal();

    assertThat(kept.end()).isEqualTo(new Position(1, history(b, 2).forkOf(1).orElseThrow()));
    assertFetches(files, 3);
  }

  @Test
  void damagedWalIsNotKeptAndAnInterruptedCopyIsNotPromised() throws Exception {
    a.execute("INSERT INTO t VALUES (2)");
    var segment = a.query("SELECT pg_walfile_name(pg_switch_wal())");
    a.execute("CHECKPOINT");
    var history = fork(a, b, 3, 1);
    var files = filesOf(a);

    Thread.currentThread().interrupt();
    assertThatIOException().isThrownBy(() -> files.keep(ID, history, behind.lsn()));
    assertThat(Thread.interrupted()).isTrue();
    assertThat(files.directory()).doesNotExist();

    try (var file = new RandomAccessFile(a.dataDir() + "/pg_wal/" + segment, "rw")) {
      file.seek(behind.lsn().bytes() % file.length());
      file.write(new byte[64]);
    }
    assertThatIOException()
        .isThrownBy(() -> files.keep(ID, history, behind.lsn()))
        .withMessageContaining("not readable from " + behind.lsn());
    assertThat(files.read()).isEmpty();
  }

  @Test
  void aCopyNeedsRoomToSpareAndIsVoidBesideConsistentDataAfterARestart() throws Exception {
    a.execute("SELECT pg_switch_wal()");
    a.execute("INSERT INTO t VALUES (2)");
    var history = fork(a, b, 3, 1);
    try (var disk = TestMount.at(a.home().resolve("small"), 250)) {
      var files = new KeptWalFiles(a.dataDir(), disk.path());
      assertThatIOException()
          .isThrownBy(() -> files.keep(ID, history, behind.lsn()))
          .withMessageContaining("not enough disk space");
      assertThat(disk.path()).isEmptyDirectory();

      disk.resize(260);
      assertThat(files.keep(ID, history, behind.lsn()).lacksRoom()).isTrue();
      assertThat(Files.getFileStore(disk.path()).getUsableSpace()).isGreaterThan(256 << 20);
      files.delete();

      disk.resize(400);
      assertThat(files.keep(ID, history, behind.lsn()).lacksRoom()).isFalse();
      files.deleteUnlessNeeded(a.mark());
      assertThat(disk.path()).isEmptyDirectory();
    }
  }

  /** Promotes {@code next}; {@code former} diverges, is killed and runs its crash recovery. */
  private static TimelineHistory fork(Node former, Node next, int sum, int timeline)
      throws Exception {
    awaitSum(next, sum);
    assertThat(next.promote(timeline, timeline + 1)).isInstanceOf(Promote.Result.Promoted.class);
    former.execute("INSERT INTO t VALUES (100)");
    former.kill();
    var data = former.dataDir();
    PgFixture.assertDone(
        new CrashRecovery(TestInstance.BINARIES, OsUser.of(data), data, PgFixture.PATIENCE).run());
    return history(next, timeline + 1);
  }

  private static TimelineHistory history(Node node, int timeline) {
    return TimelineFiles.history(node.dataDir(), timeline).orElseThrow();
  }

  private static KeptWalFiles filesOf(Node node) throws IOException {
    return new KeptWalFiles(node.dataDir(), Files.createDirectories(node.controlDir()));
  }

  private void assertFetches(KeptWalFiles files, int sum) throws Exception {
    var end = files.read().orElseThrow().end();
    assertThat(new FetchWal(c.fence, FencedNode.LIMITS).copy(files.bytes(), end, () -> true))
        .isInstanceOf(FetchWal.Result.Fetched.class);
    awaitSum(c.node, sum);
    c.assertStays(end);
  }

  private static void awaitSum(Node node, int sum) throws Exception {
    eventually(() -> node.query("SELECT to_regclass('t') IS NOT NULL").equals("t"));
    eventually(() -> node.query("SELECT sum(n) FROM t").equals(String.valueOf(sum)));
  }
}
