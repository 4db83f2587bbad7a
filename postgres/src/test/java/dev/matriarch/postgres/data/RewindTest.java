package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.BIN;
import static dev.matriarch.postgres.PgFixture.OS_USER;
import static dev.matriarch.postgres.PgFixture.awaitStreaming;
import static dev.matriarch.postgres.PgFixture.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.data.Rewind.Result;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.IncarnationFile;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class RewindTest {
  private PgFixture fixture;
  private Node a;
  private Node b;

  @BeforeEach
  void open() throws Exception {
    fixture = new PgFixture();
    a = fixture.primary("a");
    b = fixture.standby("b", a);
    a.execute("CREATE TABLE t (n int)");
    eventually(() -> b.query("SELECT count(*) FROM pg_class WHERE relname = 't'").equals("1"));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  /**
   * Promotes b. Without {@code pg_checkpoint}, a rewind waits for the checkpoint that b's agent
   * would request.
   */
  private void promote(int timeline) throws SQLException {
    assertThat(b.promote(1, timeline)).isInstanceOf(Promote.Result.Promoted.class);
    if (!TestPrograms.TRAITS.hasCheckpointRole()) {
      b.execute("CHECKPOINT");
    }
  }

  /** Simulates a reboot after which another process has the killed server's PID. */
  private static void giveNumberTo(Node running, Node killed) throws IOException {
    var lines = new ArrayList<>(Files.readAllLines(killed.dataDir().resolve(PidFile.NAME)));
    lines.set(0, Files.readAllLines(running.dataDir().resolve(PidFile.NAME)).getFirst());
    Files.write(killed.dataDir().resolve(PidFile.NAME), lines);
  }

  @Tag("server")
  @Test
  void crashedAndDivergedPrimaryIsRewoundAndFollows() throws Exception {
    promote(4);
    a.execute("INSERT INTO t SELECT 7 FROM generate_series(1, 1000)");
    b.execute("INSERT INTO t VALUES (1)");
    b.execute("CREATE DATABASE later");
    b.execute("CREATE ROLE powerless; GRANT powerless TO rewinder");
    b.execute("ALTER ROLE rewinder SET role = powerless");
    b.execute("ALTER ROLE rewinder SET local_preload_libraries = 'missing'");
    a.kill();
    giveNumberTo(b, a);
    var own = new IncarnationFile(a.dataDir(), new NodeId("a"));
    PgFixture.assertDone(own.write(7));
    PgFixture.assertDone(new IncarnationFile(b.dataDir(), new NodeId("b")).write(8));

    assertThat(rewind(a, BIN, false, b, 4)).isInstanceOf(Result.Done.class);
    assertThat(own.read()).isEqualTo(new IncarnationFile.Reading.Found(7));
    assertThat(a.mark().isSet()).isFalse();
    assertThatIOException().isThrownBy(() -> new WalFiles(a.dataDir()).end(Optional.empty()));
    a.configure();
    a.follow(b);
    a.start();
    awaitStreaming(a, b);

    eventually(() -> a.query("SELECT count(*) FROM t").equals("1"));
    assertThat(a.query("SELECT sum(n) FROM t")).isEqualTo("1");
  }

  /** Before version 16, pg_rewind takes such a standby to be behind on the parent timeline. */
  @Test
  void standbyWithoutACheckpointOnAnAbandonedTimelineIsRewound() throws Exception {
    var c = fixture.standby("c", a);
    c.followByReload(b);
    eventually(() -> b.query("SELECT count(*) FROM pg_stat_replication").equals("1"));
    var d = fixture.standby("d", a);
    var checkpointer =
        Long.parseLong(
            b.query("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"));
    // From 19 on, a promotion needs the checkpointer. It takes 100 ms for each dirty page
    // afterward.
    a.execute("CREATE TABLE dirty WITH (fillfactor = 10) AS SELECT generate_series(1, 10000)");
    eventually(() -> b.query("SELECT to_regclass('dirty') IS NOT NULL").equals("t"));
    assertThat(b.promote(1, 2)).isInstanceOf(Promote.Result.Promoted.class);
    assertThat(new ProcessBuilder("kill", "-STOP", Long.toString(checkpointer)).start().waitFor())
        .isZero();
    b.execute("INSERT INTO t VALUES (7)");
    eventually(() -> c.query("SELECT count(*) FROM t").equals("1"));
    b.kill();
    c.stop();
    assertThat(ControlFile.read(c.dataDir()).orElseThrow().checkpoint().timeline()).isOne();
    a.execute("INSERT INTO t SELECT 1 FROM generate_series(1, 10000)");
    eventually(() -> d.query("SELECT count(*) FROM t").equals("10000"));
    assertThat(d.promote(1, 3)).isInstanceOf(Promote.Result.Promoted.class);
    d.execute("CHECKPOINT");

    assertThat(rewind(c, BIN, false, d, 3)).isInstanceOf(Result.Done.class);
    Files.writeString(c.dataDir().resolve("postgresql.auto.conf"), "");
    c.configure();
    c.follow(d);
    c.start();
    awaitStreaming(c, d);
    eventually(() -> c.query("SELECT sum(n) FROM t").equals("10000"));
  }

  /** pg_rewind would succeed, and leave the files that recovery has created with their holes. */
  @Test
  void primaryThatHasLostItsDatabaseFilesIsNotRewound() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.kill();
    DurableFiles.deleteContent(a.dataDir().resolve("base"));

    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.Cannot.class, it -> assertThat(it.why()).contains("missing", "base/"));
    assertThat(a.mark().isSet()).isFalse();
  }

  @Test
  void cleanlyStoppedPrimaryNeedsNoRewindAndFollows() throws Exception {
    a.stop();
    promote(2);
    b.execute("INSERT INTO t VALUES (1)");
    assertThat(rewind(a, BIN, false, b, 2)).isEqualTo(new Result.NotRequired());
    assertThat(a.mark().isSet()).isFalse();
    a.follow(b);
    a.start();
    awaitStreaming(a, b);
    eventually(() -> a.query("SELECT count(*) FROM t").equals("1"));
  }

  @Test
  void sourceThatIsNotReadyLeavesEverythingAsItIs() throws Exception {
    a.stop();
    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.TryAgain.class, it -> assertThat(it.why()).contains("not a primary"));
    promote(3);
    assertThat(rewind(a, BIN, false, b, 4))
        .isInstanceOfSatisfying(
            Result.TryAgain.class, it -> assertThat(it.why()).contains("timeline 3, expected 4"));
    b.execute("ALTER ROLE rewinder CONNECTION LIMIT 0");
    assertThat(rewind(a, BIN, false, b, 3)).isInstanceOf(Result.Refused.class);
    b.execute("ALTER ROLE rewinder NOLOGIN");
    assertThat(rewind(a, BIN, false, b, 3)).isInstanceOf(Result.Refused.class);
    b.kill();
    assertThat(rewind(a, BIN, false, b, 3)).isInstanceOf(Result.TryAgain.class);
    assertThat(a.mark().isSet()).isFalse();
  }

  @Test
  void rewindThatIsAbortedBeforeItsFirstChangeLeavesTheDataUsable() throws Exception {
    a.stop();
    promote(2);
    b.signalAll(PosixCalls.SIGSTOP);
    try {
      var watch =
          new SourceWatch("rewind to b", b.endpoint(), _ -> Optional.of("c leads now"), _ -> {});
      assertThat(rewind(a, BIN, false, b, 2, watch)).isEqualTo(new Result.TryAgain("c leads now"));
    } finally {
      b.signalAll(PosixCalls.SIGCONT);
    }
    assertThat(a.mark().isSet()).isFalse();
    a.start();
    assertThat(a.query("SELECT count(*) FROM t")).isEqualTo("0");
  }

  @Test
  void filesThatAreNotCopiedDoNotDelayARewind() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.stop();
    // The link exists for as long as the source archives WAL that it has set aside.
    var kept = Files.createDirectory(b.dataDir().resolveSibling("kept"));
    Files.createSymbolicLink(b.dataDir().resolve("pg_wal/pgsql_tmp.unarchived"), kept);
    stray(b, "pg_wal/pgsql_tmp.unarchived/has-links", "---------");
    var excluded =
        List.of(
            "pg_stat_tmp/notes",
            "pg_replslot/notes",
            "pg_dynshmem/notes",
            "pg_notify/notes",
            "pg_serial/notes",
            "pg_snapshots/notes",
            "pg_subtrans/notes",
            "base/pgsql_tmp.notes",
            "global/pg_internal.init.old",
            "backup_manifest",
            "current_logfiles.tmp",
            "postgresql.auto.conf.tmp");
    for (var path : excluded) {
      stray(a, path, "---------");
      stray(b, path, "---------");
    }

    assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Done.class);
  }

  @Test
  void rewindWaitsForFilesOnWhichItWouldFailHalfWay() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.stop();
    var onSource = stray(b, "base/client.key", "---------");
    var onTarget = stray(a, "base/client.key", "r--------");
    var removed = stray(a, "base/notes", "---------");

    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.TryAgain.class,
            it -> assertThat(it.why()).contains(b.endpoint().format(), "base/client.key"));
    Files.setPosixFilePermissions(onSource, PosixFilePermissions.fromString("r--------"));
    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.TryAgain.class,
            it -> assertThat(it.why()).contains("cannot write to " + onTarget));
    Files.setPosixFilePermissions(onTarget, PosixFilePermissions.fromString("rw-------"));

    assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Done.class);
    assertThat(removed).doesNotExist();
  }

  @Test
  void memberKeepsItsOwnFilesWhateverTheirTypeAndMode() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    for (var node : List.of(a, b)) {
      var data = node.dataDir();
      node.execute("ALTER SYSTEM SET cluster_name = " + node.name());
      Files.writeString(stray(node, "server.crt", "rw-------"), node.name());
      stray(node, "server.key", "r--------");
      PgFixture.own(Files.createDirectory(data.resolve("log")));
      stray(node, "log/" + node.name(), "rw-------");
      PgFixture.own(Files.writeString(node.home().resolve("more.conf"), ""));
      Files.createSymbolicLink(data.resolve("more.conf"), Path.of("../more.conf"));
      // The crash recovery that pg_rewind runs needs this file.
      node.configure("include 'more.conf'");
    }
    a.kill();
    leaveSocket(a, "server.socket");
    stray(b, "server.socket", "rw-------");

    assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Done.class);

    var data = a.dataDir();
    assertThat(data.resolve("server.crt")).hasContent("a");
    assertThat(Files.getPosixFilePermissions(data.resolve("server.key"))).hasSize(1);
    assertThat(data.resolve("more.conf")).isSymbolicLink();
    assertThat(data.resolve("log").toFile().list()).containsExactly("a");
    assertThat(a.home()).isDirectoryNotContaining("glob:**own-files*");
    a.follow(b);
    a.start();
    awaitStreaming(a, b);
    assertThat(a.query("SHOW cluster_name")).isEqualTo("a");
  }

  @Test
  void socketOnTheSourceCostsNoDataAndTheCloneKeepsTheLinks() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.stop();
    leaveSocket(b, "server.socket");
    var link = Files.createSymbolicLink(a.dataDir().resolve("server.crt"), Path.of("../own.crt"));

    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOf(
            TestPrograms.BINARIES.version().major() < 14 ? Result.Done.class : Result.Cannot.class);
    assertThat(a.mark().isSet()).isFalse();

    PgFixture.assertDone(
        new Remains(a.dataDir()).replace(new OwnDirectories(a.dataDir(), a.controlDir())));
    PgFixture.assertDone(a.clone(b));
    assertThat(Files.readSymbolicLink(link)).isEqualTo(Path.of("../own.crt"));
  }

  private static void leaveSocket(Node node, String name) throws IOException {
    var path = node.dataDir().resolve(name);
    try (var socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(path));
    }
    PgFixture.own(path);
  }

  private static Path stray(Node node, String name, String mode) throws IOException {
    var file = Files.writeString(node.dataDir().resolve(name), "text");
    PgFixture.own(file);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }

  @Test
  void aFullDiskDelaysTheRewindAndCostsNoData() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.stop();
    try (var disk = TestMount.at(a.home().resolve("disk"), 100)) {
      PgFixture.own(disk.path());
      var data = disk.path().resolve("data");
      var move = List.of("mv", a.dataDir().toString(), data.toString());
      PgFixture.assertDone(PgCommand.of(Optional.empty(), move).runToSuccess(PgFixture.PATIENCE));
      Files.createSymbolicLink(a.dataDir(), data);
      var free = Math.toIntExact(data.toFile().getUsableSpace());
      Files.write(disk.path().resolve("ballast"), new byte[free - (1 << 20)]);

      assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.TryAgain.class);
      assertThat(a.mark().isSet()).isFalse();

      // There is room for the WAL, but not for the copy of this file.
      try (var large = new RandomAccessFile(data.resolve("large.conf").toFile(), "rw")) {
        large.setLength(64 << 20);
      }
      disk.resize(132);
      assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.TryAgain.class);
      assertThat(List.of(data, disk.path()))
          .allSatisfy(it -> assertThat(it).isDirectoryNotContaining("glob:**own-files*"));

      Files.delete(data.resolve("large.conf"));
      assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Done.class);
    }
  }

  @Test
  void runningPostgresIsNeverRewound() throws Exception {
    promote(2);
    assertThat(rewind(a, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.TryAgain.class, it -> assertThat(it.why()).contains("PostgreSQL is running"));
  }

  @Test
  void otherClusterCannotBeRewound() throws Exception {
    var other = fixture.primary("other");
    other.execute("CREATE TABLE mine (n int)");
    other.stop();
    promote(2);
    assertThat(rewind(other, BIN, false, b, 2))
        .isInstanceOfSatisfying(
            Result.Cannot.class, it -> assertThat(it.why()).contains("different systems"));
    assertThat(other.mark().isSet()).isFalse();
    other.start();
    assertThat(other.query("SELECT count(*) FROM mine")).isEqualTo("0");
  }

  @Test
  void missingWalIsFetchedFromTheArchive() throws Exception {
    var archive = Files.createDirectory(a.home().resolve("archive"));
    PgFixture.own(archive);
    a.stop();
    a.configure(
        "wal_keep_size = 0",
        "archive_mode = on",
        "archive_command = 'cp %%p %s/%%f'".formatted(archive),
        "restore_command = 'cp %s/%%f %%p'".formatted(archive));
    a.start();
    promote(2);
    var fork = a.query("SELECT pg_walfile_name(pg_current_wal_lsn())");
    eventually(() -> {
      a.execute("INSERT INTO t SELECT 7 FROM generate_series(1, 1000)");
      a.execute("SELECT pg_switch_wal()");
      a.execute("CHECKPOINT");
      return Files.notExists(a.dataDir().resolve("pg_wal").resolve(fork));
    });
    a.stop();
    assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Cannot.class);
    assertThat(rewind(a, BIN, true, b, 2)).isInstanceOf(Result.Done.class);
  }

  /** pg_rewind leaves such a directory if the last common checkpoint was a long one. */
  @Test
  void aRewoundDirectoryWithoutItsFirstWalSegmentIsNotUsable() throws Exception {
    promote(2);
    a.execute("INSERT INTO t VALUES (7)");
    a.kill();
    var bin =
        program(
            """
            #!/bin/sh
            cd %s && %s/pg_rewind "$@" && rm pg_wal/$(sed -n 's/.*(file \\(.*\\))/\\1/p' backup_label)
            """
                .formatted(a.dataDir(), BIN));
    assertThat(rewind(a, bin, false, b, 2))
        .isInstanceOfSatisfying(
            Result.Broken.class,
            it -> assertThat(it.why()).contains("has removed the WAL segment 0000000"));
    assertThat(a.mark().isSet()).isTrue();
  }

  @Test
  void rewindThatEndsHalfWayLeavesTheDirectoryMarked() throws Exception {
    a.stop();
    promote(2);
    var dying =
        program(
            """
            #!/bin/sh
            echo 'pg_rewind: need to copy 79 MB (total source directory size is 98 MB)' >&2
            echo 'pg_rewind: error: could not write file: No space left on device' >&2
            exit 1
            """);
    assertThat(rewind(a, dying, false, b, 2)).isInstanceOf(Result.Broken.class);
    assertThat(a.mark().isSet()).isTrue();
    assertThat(a.mark().describe()).contains("rewind of " + a.dataDir());
    // Even the real pg_rewind cannot repair it.
    assertThat(rewind(a, BIN, false, b, 2)).isInstanceOf(Result.Broken.class);
  }

  /** A directory with this script as pg_rewind. */
  private Path program(String text) throws IOException {
    var bin = Files.createDirectory(a.home().resolve("bin"));
    var script = Files.writeString(bin.resolve("pg_rewind"), text);
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    return bin;
  }

  private static Result rewind(Node target, Path bin, boolean restore, Node source, int timeline) {
    return rewind(target, bin, restore, source, timeline, PgFixture.watch(source.endpoint()));
  }

  private static Result rewind(
      Node target, Path bin, boolean restore, Node source, int timeline, SourceWatch watch) {
    return new Rewind(
            bin,
            OS_USER,
            target.dataDir(),
            target.home(),
            target.mark(),
            Optional.empty(),
            restore ? Rewind.Archive.FOR_BOTH : Rewind.Archive.NONE,
            new CrashRecovery(
                TestPrograms.BINARIES,
                OsUser.of(target.dataDir()),
                target.dataDir(),
                Duration.ofMinutes(1)),
            List.of())
        .from(
            new Rewind.Source(source.endpoint(), PgFixture.REWIND, timeline, false),
            watch,
            () -> {});
  }
}
