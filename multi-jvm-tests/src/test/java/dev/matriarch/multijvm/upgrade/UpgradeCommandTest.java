package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code matriarch upgrade} under writes, in strict synchronous mode. */
@Tag("upgrade")
class UpgradeCommandTest {
  private static final String FILE = "SELECT pg_relation_filepath('t')";

  @Test
  void clientsOfPgBouncerOnlyWaitAndALinkedStandbyCanTakeOver() throws IOException {
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.onLoopback("upgrade", 3, UpgradedCluster.strict()), "15", "17")) {
      var cluster = upgraded.cluster;
      var poolers = PgBouncers.configure(cluster);
      var leader = upgraded.start();
      poolers.startAll();
      leader.execute(
          "CREATE TABLE t AS SELECT generate_series(1, 10000) AS n; CREATE INDEX ON t (n)");
      leader.execute("CREATE UNLOGGED TABLE scratch AS SELECT 1 AS n");
      var linked = cluster.others(leader).getFirst();
      var kept = cluster.others(leader).getLast();
      upgraded.beginWrites();
      var inode = inode(linked);

      try (var load = poolers.load(linked, "-c", "2", "-R", "20")) {
        var output = leader.operate("upgrade", "--to", "17", "--keep", kept.name(), "--force");
        System.out.println(output);
        assertThat(output).contains("Success");
        assertThat(load.finish().errors()).isEmpty();
      }

      upgraded.requireIntact(17);
      assertThat(inode(linked)).isEqualTo(inode);
      assertThat(leader.query("SELECT count(*) FROM pg_stats WHERE tablename = 't'"))
          .containsExactly("1");
      assertThat(upgraded.beside(".*\\.replaced"))
          .hasSize(3)
          .filteredOn(it -> Files.exists(it.resolve("global/pg_control")))
          .extracting(Path::getParent)
          .containsExactly(kept.folder());
      leader.operate("switchover", "--candidate", linked.name(), "--force");
      assertThat(cluster.awaitHealthy().query("SELECT count(*) FROM t")).containsExactly("10000");
      assertThat(leader.operate("upgrade", "--finish", "--force"))
          .contains("deleted 3 directories");
      assertThat(linked.query("SELECT sum(n) FROM t")).containsExactly("50005000");
    }
  }

  @ParameterizedTest
  @CsvSource({"13, 18", UpgradedCluster.UPGRADABLE_17 + ", 19"})
  void otherVersionsAreUpgradedAndReverted(String version, int to) throws IOException {
    var from = UpgradedCluster.major(version);
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.onLoopback(
                "upgrade-from-" + from,
                3,
                UpgradedCluster.strict()
                    .with("postgresql.parameters.shared_preload_libraries", "pg_prewarm")),
            version,
            "" + to)) {
      var cluster = upgraded.cluster;
      for (var node : cluster.nodes()) {
        node.edit(
            "  bin_dir:",
            "  config_dir: %s/etc/postgresql/%d/main\n  bin_dir:".formatted(node.folder(), from));
      }
      var leader = upgraded.start();
      leader.execute("CREATE DATABASE \"other's db\"");
      leader.execute(
          "CREATE TABLE t AS SELECT n, repeat(md5(n::text), 300) FROM generate_series(1, 2000) n");
      leader.execute("SELECT lo_from_bytea(4711, 'large')");
      leader.execute("VACUUM FULL pg_class");
      for (var node : cluster.nodes()) {
        moveWal(upgraded, node);
      }
      upgraded.beginWrites();

      assertThat(leader.operate("upgrade", "--to", "" + to, "--force")).contains("Success");

      upgraded.requireIntact(to);
      for (var node : cluster.nodes()) {
        assertThat(node.query("SELECT convert_from(lo_get(4711), 'UTF8')"))
            .containsExactly("large");
        assertThat(node.query("SHOW hba_file").getFirst())
            .endsWith("/etc/postgresql/%d/main/pg_hba.conf".formatted(to));
        assertThat(node.folder().resolve("etc/postgresql/%d/main/postgresql.conf".formatted(from)))
            .doesNotExist();
      }
      assertThat(cluster.leader().dataDir().resolve("pg_wal").toRealPath())
          .isEqualTo(cluster.leader().folder().resolve("wal"));
      cluster.leader().execute("DELETE FROM t");
      changeReplicationPassword(upgraded);
      assertThat(leader.operate("upgrade", "--revert", "--force"))
          .contains("Every commit since the upgrade will be lost", "Success");
      var reverted = upgraded.awaitWhole();
      assertThat(reverted.query("SHOW server_version").getFirst()).startsWith(from + ".");
      assertThat(reverted.query("SELECT count(*) FROM t")).containsExactly("2000");
    }
  }

  @Test
  void aKeptStandbyThatIsNotSynchronousCanRevert() throws IOException {
    var settings = UpgradedCluster.strict().with("synchronous_mode", "true");
    try (var upgraded =
        new UpgradedCluster(TestCluster.onLoopback("upgrade-priority", 3, settings), "13", "15")) {
      var cluster = upgraded.cluster;
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      cluster.await(
          "a synchronous standby",
          TestCluster.TIMEOUT,
          () -> cluster.withRole(leader, "sync_standby").size() == 1);
      var kept = cluster.withRole(leader, "replica").getFirst();
      kept.setTags(Map.of("nosync", "true"));
      kept.hangUp();
      leader.operate("upgrade", "--to", "15", "--keep", kept.name(), "--force");

      assertThat(cluster.awaitHealthy().operate("upgrade", "--revert", "--force"))
          .contains("Success");
      assertThat(cluster.awaitHealthy()).isEqualTo(kept);
    }
  }

  @Test
  void theCheckNamesEveryProblemAndChangesNothing() throws IOException {
    var settings =
        TestCluster.quorumMode()
            .with("postgresql.parameters.wal_level", "logical")
            .with("postgresql.parameters.vacuum_defer_cleanup_age", "1");
    try (var upgraded =
        new UpgradedCluster(TestCluster.onLoopback("upgrade-check", 2, settings), "15", "17")) {
      var leader = upgraded.start();
      var standby = upgraded.cluster.others(leader).getFirst();
      var started = leader.query("SELECT pg_postmaster_start_time()");
      leader.execute("CREATE EXTENSION adminpack");
      leader.execute("SELECT pg_create_logical_replication_slot('reader', 'pgoutput')");
      standby.execute("ALTER SYSTEM SET force_parallel_mode = off");

      assertThatThrownBy(() -> leader.operate("upgrade", "--to", "15", "--force"))
          .hasMessageContaining("a later version");
      assertThatThrownBy(() -> leader.operate("upgrade", "--to", "42", "--force"))
          .hasMessageContaining(standby + ": could not find the server binaries of PostgreSQL 42");
      assertThatThrownBy(() -> leader.operate("upgrade", "--to", "17", "--force"))
          .hasMessageContainingAll(
              "--keep none",
              "slot reader",
              "--lose-logical",
              "vacuum_defer_cleanup_age",
              "force_parallel_mode",
              "adminpack is not available");

      leader.execute("DROP EXTENSION adminpack");
      standby.execute("ALTER SYSTEM RESET force_parallel_mode");
      leader.operate("edit-config", "-p", "vacuum_defer_cleanup_age=null", "--force");
      leader.execute("CREATE VIEW v AS SELECT checkpoints_timed FROM pg_stat_bgwriter");
      String[] check = {"--to", "17", "--check", "--keep", "none", "--lose-logical"};
      assertThatThrownBy(() -> leader.operate("upgrade", check))
          .hasMessageContainingAll("in the rehearsal", "checkpoints_timed");

      leader.execute("DROP VIEW v; CREATE UNLOGGED TABLE scratch ()");
      assertThat(leader.operate("upgrade", check))
          .contains(
              "has passed its checks",
              "slot reader",
              "postgres.public.scratch",
              "only a backup",
              "Nothing was changed");
      assertThat(leader.query("SELECT pg_postmaster_start_time()")).isEqualTo(started);
      assertThat(upgraded.beside(".*\\.upgrade.*")).isEmpty();
    }
  }

  /** Prints the outage. The default size gives a table of two segments. */
  @Test
  void aThousandTablesAndALargeOneAreLinked() throws IOException {
    var megabytes = Integer.getInteger("upgrade.megabytes", 1100);
    var settings =
        UpgradedCluster.strict()
            .with("postgresql.parameters.max_wal_size", "2GB")
            .with("postgresql.parameters.max_locks_per_transaction", "256");
    try (var upgraded =
        new UpgradedCluster(TestCluster.onLoopback("upgrade-large", 3, settings), "15", "17")) {
      var leader = upgraded.start();
      for (var first = 0; first < 1000; first += 50) {
        leader.execute(
            IntStream.range(first, first + 50)
                .mapToObj("CREATE TABLE t%d (n int PRIMARY KEY, name text);"::formatted)
                .collect(Collectors.joining()));
      }
      // One row fills a page, and needs little WAL.
      leader.execute("CREATE TABLE t (n int, filler text) WITH (fillfactor = 10)");
      for (var part = 0; part < megabytes; part += 10) {
        leader.execute("INSERT INTO t SELECT generate_series(1, 1280), repeat('x', 500)");
      }
      upgraded.beginWrites();
      var since = System.nanoTime();

      assertThat(leader.operate("upgrade", "--to", "17", "--force")).contains("Success");

      upgraded.awaitWrite();
      var own =
          leader.log().stream().filter(it -> it.contains("pg_upgrade took")).toList().getLast();
      System.out.printf(
          "%d MB: writes paused for %d ms; %s%n",
          megabytes, upgraded.longestPause(since).toMillis(), own);
      upgraded.requireIntact(17);
      for (var node : upgraded.cluster.nodes()) {
        assertThat(node.query("SELECT pg_relation_size('t') >> 20"))
            .containsExactly("" + megabytes);
      }
    }
  }

  /** One member, because those of a test would share the path of the tablespace. */
  @Test
  void aTablespaceAndALogicalSlotAreKept() throws IOException {
    var settings = TestCluster.quorumMode().with("postgresql.parameters.wal_level", "logical");
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.onLoopback("upgrade-tablespace", 1, settings),
            UpgradedCluster.UPGRADABLE_17,
            "18")) {
      var node = upgraded.start();
      var tablespace = node.folder().resolve("tablespace");
      upgraded.asOwner("mkdir", "-m", "700", tablespace.toString());
      node.execute("CREATE TABLESPACE s LOCATION '%s'".formatted(tablespace));
      node.execute("CREATE TABLE t TABLESPACE s AS SELECT 1 AS n");
      node.execute("SELECT pg_create_logical_replication_slot('reader', 'test_decoding')");
      var port = node.place().postgres().replaceFirst(".*:", "");
      var reader =
          List.of(
              "setpriv",
              "--reuid=postgres",
              "--regid=postgres",
              "--init-groups",
              PostgresPrograms.of(UpgradedCluster.UPGRADABLE_17).path("pg_recvlogical"),
              "--host=" + node.folder(),
              "--port=" + port,
              "--dbname=postgres",
              "--slot=reader",
              "--start",
              "--file=changes",
              "--fsync-interval=1");
      upgraded.beginWrites();
      try (var _ =
          new Launch(reader)
              .from(node.folder())
              .start(upgraded.cluster.logs().resolve("reader.log"))) {
        assertThat(node.operate("upgrade", "--to", "18", "--keep", "none", "--force"))
            .contains("Success");
        node.execute("INSERT INTO t VALUES (4711)");
        upgraded.cluster.await(
            "the change",
            TestCluster.TIMEOUT,
            () ->
                UncheckedFiles.read(node.folder().resolve("changes")).contains("n[integer]:4711"));
      }

      assertThat(node.operate("upgrade", "--finish", "--force")).contains("deleted 2 directories");
      upgraded.requireIntact(18);
      assertThat(upgraded.beside(".*\\.replaced")).isEmpty();
      assertThat(node.query("SELECT sum(n) FROM t")).containsExactly("4712");
      assertThat(node.query("SELECT pg_tablespace_location(oid) FROM pg_tablespace"))
          .contains(tablespace.toString());
    }
  }

  @Test
  void aStandbyWithoutTheChecksumsOfTheLeaderIsCloned() throws IOException {
    try (var upgraded =
        new UpgradedCluster(
            TestCluster.onLoopback("upgrade-checksums", 3, UpgradedCluster.strict()), "15", "17")) {
      var leader = upgraded.start();
      var other = upgraded.cluster.others(leader).getLast();
      other.stop(TestCluster.TIMEOUT);
      upgraded.asOwner(
          PostgresPrograms.of("15").path("pg_checksums"), "--disable", other.dataDir().toString());
      other.start();
      upgraded.awaitWhole();
      upgraded.beginWrites();

      assertThat(leader.operate("upgrade", "--to", "17", "--keep", "none", "--check"))
          .contains(other + " is cloned afterwards", "data_checksums");
      assertThat(leader.operate("upgrade", "--to", "17", "--keep", "none", "--force"))
          .contains("Success");

      upgraded.requireIntact(17);
      assertThat(leader.operate("upgrade", "--finish", "--force"))
          .contains("deleted 3 directories");
    }
  }

  private static void changeReplicationPassword(UpgradedCluster upgraded) {
    upgraded.cluster.leader().execute("ALTER ROLE replicator PASSWORD 'changed'");
    for (var node : upgraded.cluster.nodes()) {
      node.edit("password: " + NodeFile.REPLICATION_PASSWORD, "password: changed");
      assertThat(node.rest().post("/reload", "", TestCluster.TIMEOUT).status()).isEqualTo(202);
    }
    upgraded.awaitWhole();
  }

  private static void moveWal(UpgradedCluster upgraded, JvmNode node) throws IOException {
    node.stop(TestCluster.TIMEOUT);
    var wal = Files.move(node.dataDir().resolve("pg_wal"), node.folder().resolve("wal"));
    Files.createSymbolicLink(node.dataDir().resolve("pg_wal"), wal);
    node.start();
    upgraded.awaitWhole();
  }

  private static Object inode(JvmNode node) throws IOException {
    return Files.getAttribute(node.dataDir().resolve(node.query(FILE).getFirst()), "unix:ino");
  }
}
