package dev.matriarch.postgres.fence;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.ServerLogsOnFailure;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.fence.StandbyFence.How;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.file.TimelineFiles;
import dev.matriarch.postgres.process.IdleReplay;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.ConfirmedWal;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A position is the end of the last complete record, and a standby follows from exactly there. */
@ExtendWith(ServerLogsOnFailure.class)
@Tag("postgres")
class WalEndTest {
  private static final int PAGE = 8192;

  private FencedPair pair;
  private FencedNode a;
  private FencedNode b;
  private int segment;

  @BeforeEach
  void open() throws Exception {
    pair = new FencedPair();
    a = new FencedNode(pair.primary);
    b = pair.standby;
    segment = Integer.parseInt(a.node.query("SELECT bytes_per_wal_segment FROM pg_control_init()"));
    a.node.execute("SELECT pg_switch_wal()");
    a.node.execute("CREATE TABLE t AS SELECT generate_series(1, 2000) AS n");
    var end = flushed();
    eventually(() -> b.replayed().bytes() >= end);
  }

  @AfterEach
  void close() throws Exception {
    a.close();
    pair.close();
  }

  @Test
  void anUnfinishedFirstSegmentHidesNoCommit() throws Exception {
    a.node.stop();
    var fork = b.fenced().position();
    var first = file(b.node, 2, fork.lsn().bytes());
    PgFixture.own(Files.copy(file(b.node, 1, fork.lsn().bytes()), first));
    zero(first, PAGE, segment - PAGE);
    writeHistory(b.node, fork);
    eventually(() -> Files.readString(b.node.log()).contains("new target timeline is 2"));

    assertThat(b.fenced().position()).isEqualTo(fork);

    assertThat(b.node.promote(1, 3)).isInstanceOf(Promote.Result.Promoted.class);
    assertThat(b.node.query("SELECT count(*) FROM t")).isEqualTo("2000");
    assertThat(TimelineFiles.history(b.node.dataDir(), 3).orElseThrow().ancestors())
        .extracting(TimelineHistory.Ancestor::timeline)
        .containsExactly(1);
    assertThat(Path.of(first + WalRepair.SET_ASIDE)).exists();
  }

  @Test
  void anUnfinishedFirstSegmentThatHasMoreThanItsParentIsUsed() throws Exception {
    a.node.stop();
    var fork = b.fenced().position();
    b.node.kill();
    var parents = file(b.node, 1, fork.lsn().bytes());
    PgFixture.own(Files.copy(parents, file(b.node, 2, fork.lsn().bytes())));
    zero(parents, PAGE, segment - PAGE);
    writeHistory(b.node, fork);

    assertThat(b.fenced().position()).isEqualTo(fork);
    assertThat(b.position()).isEqualTo(fork);
  }

  @Test
  void aRecordThatIsCutAtASegmentsEndKeepsNoStandbyFromTheNextTimeline() throws Exception {
    var lastByte = crashInsideRecord();
    var end = a.fenced().position();
    assertThat(end).isLessThan(lastByte);
    assertThat(fetch(b, a, end).position()).isEqualTo(end);
    copySegment(a.node, b.node, end);
    assertThat(fetch(b, a, lastByte).position()).isEqualTo(end);
    assertThat(b.node.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
    b.node.execute("INSERT INTO t VALUES (0)");
    var postmaster = RunningPostmaster.find(a.node.dataDir()).orElseThrow().process();

    assertDone(a.fence.prepareToFollow(FencedNode.LIMITS, Optional.of(end), Optional.empty()));
    a.release(b.node);

    eventually(() -> a.node.query("SELECT count(*) FROM t").equals("2001"));
    assertThat(postmaster.alive()).isTrue();
  }

  @Test
  void aRequestedTimelineIsNotReported() throws Exception {
    crashInsideRecord();
    var end = a.fenced().position();
    fetch(b, a, end);
    assertThat(b.node.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);

    a.release(b.node); // without a repair, it requests a segment that does not exist

    try (var query =
        new StatusQuery(() -> PgConnection.local(a.node.settings()), PgFixture.PATIENCE)) {
      eventually(() -> {
        var standby =
            (InstanceStatus.Standby) ((StatusQuery.Answer.Answered) query.ask()).status().role();
        var requests = standby.walReceiver().filter(it -> it.timeline() == 2).isPresent();
        assertThat(standby.timeline()).isEqualTo(1);
        return requests && standby.position().equals(end);
      });
    }
    assertDone(a.fence.prepareToFollow(FencedNode.LIMITS, Optional.of(end), Optional.empty()));
    a.release(b.node);
    eventually(() -> a.position().timeline() == 2);
  }

  @Test
  void delayedReplayDoesNotChangeThePosition() throws Exception {
    crashInsideRecord();
    var end = a.fenced().position();
    b.node.configure("recovery_min_apply_delay = '1h'");
    b.node.stop();
    copySegment(a.node, b.node, end);

    assertThat(b.fenced().position()).isEqualTo(end);
    assertThat(b.position()).isLessThan(end);
  }

  @Test
  void walAfterALostPageIsNotReplayedLater() throws Exception {
    var lost = (flushed() / PAGE + 2) * PAGE;
    a.node.execute("INSERT INTO t SELECT generate_series(1, 2000)");
    a.node.kill();
    var file = file(a.node, 1, lost);
    zero(file, lost % segment, PAGE);
    var before = Files.readAllBytes(file);

    assertThat(a.fenced().position().lsn().bytes()).isBetween(lost - PAGE, lost);

    var rest = (int) (lost % segment);
    assertThat(Arrays.copyOfRange(Files.readAllBytes(file), rest, segment))
        .isEqualTo(new byte[segment - rest]);
    assertThat(Files.readAllBytes(Path.of(file + WalRepair.SET_ASIDE))).isEqualTo(before);
  }

  @Test
  void dataThatItsWalDoesNotMakeConsistentHasNoPosition() throws Exception {
    a.node.execute("CHECKPOINT");
    var lost = (flushed() / PAGE + 2) * PAGE;
    a.node.execute("INSERT INTO t SELECT generate_series(1, 2000)");
    eventually(() -> b.node.query("SELECT count(*) FROM t").equals("4000"));
    b.node.stop();
    zero(file(b.node, 1, lost), lost % segment, PAGE);

    assertThat(b.fence.fence(FencedNode.LIMITS))
        .isInstanceOfSatisfying(
            StandbyFence.Result.WithoutPosition.class,
            it -> assertThat(it.why()).contains("consistent"));
  }

  @Test
  void aStandbyThatAcceptsNoConnectionsIsMeasuredAndFetches() throws Exception {
    try (var c = pair.another("c");
        var connection = a.node.connect();
        var statement = connection.createStatement()) {
      statement.execute("BEGIN;" + "SAVEPOINT s; INSERT INTO t VALUES (0);".repeat(100));
      a.node.execute("CHECKPOINT");
      var checkpoint = flushed();
      eventually(() -> b.replayed().bytes() >= checkpoint);
      b.node.execute("CHECKPOINT");
      var held = b.fenced().position();
      b.node.kill();
      a.node.execute("INSERT INTO t VALUES (0)");
      eventually(() -> c.node.query("SELECT count(*) FROM t").equals("2001"));
      var ahead = c.fenced().position();

      var fenced = b.fenced();

      assertThat(fenced.how()).isEqualTo(How.BY_START);
      assertThat(fenced.position()).isEqualTo(held);
      assertThat(fenced.took()).isLessThan(FencedNode.LIMITS.replay());
      assertThat(fetch(b, c, ahead).position()).isEqualTo(ahead);
      var server = RunningPostmaster.find(b.node.dataDir()).orElseThrow();
      assertThat(server.file().status()).isEqualTo(PidFile.Status.STARTING);
      eventually(() -> IdleReplay.isReached(server.process()));
    }
  }

  @Test
  void theConfirmedPositionIsNotInARecordThatThePrimarysDeathCuts() throws Exception {
    b.fenced();
    a.node.execute("ALTER SYSTEM SET wal_keep_size = '1GB'");
    a.node.execute("SELECT pg_reload_conf()");
    a.node.execute("INSERT INTO t VALUES (0)");
    var commit = flushed();
    a.node.execute(
        "SELECT pg_logical_emit_message(true, 'x', repeat('x', %d))".formatted(40 * segment));
    // The WAL sender hangs when it opens this segment, and has read confirmations until then.
    var cut = file(a.node, 1, commit + 36L * segment);
    Files.delete(cut);
    assertThat(new ProcessBuilder("mkfifo", "-m666", cut.toString()).start().waitFor()).isZero();
    b.release(a.node);
    eventually(() -> received().filter(it -> it.bytes() > commit + segment).isPresent());
    var received = received().orElseThrow();
    eventually(() -> confirmed().filter(it -> it.bytes() >= commit).isPresent());
    var confirmed = confirmed().orElseThrow();

    a.node.kill();

    assertThat(b.fenced().position().lsn()).isGreaterThanOrEqualTo(confirmed).isLessThan(received);
  }

  @Test
  void everyMeasurementReachesAConfirmedSegmentSwitch() throws Exception {
    a.node.execute("SELECT pg_switch_wal()");
    var end = new Lsn(flushed());
    eventually(() -> confirmed().filter(it -> it.compareTo(end) >= 0).isPresent());
    var confirmed = confirmed().orElseThrow();

    a.node.kill();

    assertThat(b.fenced().position().lsn()).isGreaterThanOrEqualTo(confirmed);
    b.node.kill();
    assertThat(new WalFiles(b.node.dataDir()).end(Optional.empty()).position().lsn())
        .isGreaterThanOrEqualTo(confirmed);
    assertThat(b.fenced().position().lsn()).isGreaterThanOrEqualTo(confirmed);
    assertThat(a.fenced().position().lsn()).isGreaterThanOrEqualTo(confirmed);
  }

  private Optional<Lsn> received() {
    return a.node.status().walSenders().stream().flatMap(it -> it.flushed().stream()).findFirst();
  }

  private Optional<Lsn> confirmed() {
    var members =
        Set.of(Incarnation.ofMember(new NodeId("a")), Incarnation.ofMember(new NodeId("b")));
    return ConfirmedWal.of(new SyncSet(members, 2), a.node.status().walSenders());
  }

  /**
   * Fences b, and leaves a with one more commit and a record that is cut at its segment's end.
   *
   * @return that end
   */
  private Position crashInsideRecord() throws Exception {
    b.fenced();
    a.node.execute("UPDATE t SET n = 1 WHERE n = 1");
    var cut = (flushed() / segment + 1) * segment;
    a.node.execute("SELECT pg_logical_emit_message(true, 'x', repeat('x', %d))".formatted(segment));
    a.node.kill();
    Files.delete(file(a.node, 1, cut));
    return new Position(1, new Lsn(cut));
  }

  private static StandbyFence.Result.Fenced fetch(
      FencedNode into, FencedNode from, Position until) {
    var result =
        new FetchWal(into.fence, FencedNode.LIMITS)
            .run(into.conninfo(from.node), until, () -> true, PgFixture.PATIENCE);
    assertThat(result).isInstanceOf(FetchWal.Result.Fetched.class);
    return ((FetchWal.Result.Fetched) result).fenced();
  }

  private long flushed() throws SQLException {
    return Lsn.parse(a.node.query("SELECT pg_current_wal_flush_lsn()")).bytes();
  }

  private void copySegment(Node from, Node to, Position at) throws IOException {
    var lsn = at.lsn().bytes();
    Files.write(file(to, 1, lsn), Files.readAllBytes(file(from, 1, lsn)), StandardOpenOption.WRITE);
  }

  private Path file(Node node, int timeline, long lsn) {
    return node.dataDir().resolve("pg_wal/%08X%016X".formatted(timeline, lsn / segment));
  }

  private static void writeHistory(Node node, Position fork) throws IOException {
    var text = "1\t%s\ttest\n".formatted(fork.lsn()).getBytes(StandardCharsets.UTF_8);
    OwnedFile.replace(node.dataDir().resolve("pg_wal/00000002.history"), text, node.dataDir());
  }

  private static void zero(Path path, long at, int bytes) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(at);
      file.write(new byte[bytes]);
    }
  }
}
