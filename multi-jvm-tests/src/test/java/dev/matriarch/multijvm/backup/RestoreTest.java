package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code matriarch restore}, after a table was dropped. */
@Tag("restore")
class RestoreTest extends WithPgBackRest {
  private static final String ROWS = "SELECT string_agg(n::text, ',' ORDER BY n) FROM t";

  @Test
  void aRestoreCanBeQueriedAndReplacesTheDataOnlyWhenConfirmed() throws IOException {
    var leader = start("restore", 3);
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    var tooEarly = now(leader);
    backUp(leader);
    leader.execute("INSERT INTO t VALUES (2)");
    var time = now(leader);
    leader.execute("DROP TABLE t");
    var owner = cluster.others(leader).getFirst();

    assertThatThrownBy(() -> leader.operate("restore", "--to", tooEarly))
        .hasMessageContainingAll("nothing was changed", "The oldest backup ended at");
    var ready = leader.operate("restore", "--to", time, "--on", owner.name(), "--force");
    assertThat(look(ready)).isEqualTo("1,2");
    assertThat(leader.tryQuery(ROWS)).isEmpty();
    var started = leader.query("SELECT pg_postmaster_start_time()");
    var mounted = leader.dataDir().resolve("pg_notify").toString();
    OsProcess.require(List.of("mount", "--bind", mounted, mounted));
    try {
      assertThatThrownBy(() -> leader.operate("restore", "--replace-data", "--force"))
          .hasMessageContaining("%s: %s is a mount point".formatted(leader, mounted));
    } finally {
      OsProcess.require(List.of("umount", mounted));
    }
    assertThat(leader.query("SELECT pg_postmaster_start_time()")).isEqualTo(started);
    leader.execute("CREATE TABLE last ()");
    var segment = leader.query("SELECT pg_walfile_name(pg_current_wal_lsn())").getFirst();

    assertThat(leader.operate("restore", "--replace-data", "--force"))
        .contains("Every later commit will be lost", "Success");
    assertThat(cluster.awaitHealthy()).isEqualTo(owner);
    owner.execute("INSERT INTO t VALUES (3)");
    awaitRows("1,2,3");
    assertThat(owner.log())
        .noneMatch(it -> it.matches(".*(exited unexpectedly|could not renew|gap in the WAL).*"));
    try (var archive = Files.walk(shared.resolve("repo/archive"))) {
      assertThat(archive).anyMatch(it -> it.toString().contains(segment + "-"));
    }
    assertThat(leader.operate("restore", "--finish", "--force")).contains("deleted 3 directories");
    assertThat(kept()).isEmpty();
    awaitRows("1,2,3");
  }

  @Test
  void restoresCrossAFailoverAndEachOther() throws IOException {
    var first = start("restore-twice", 3);
    first.execute("CREATE TABLE t AS SELECT 1 AS n");
    backUp(first);

    Files.createFile(shared.resolve("down"));
    first.execute("INSERT INTO t VALUES (2); SELECT pg_switch_wal()");
    awaitRows("1,2");
    first.crash();
    Files.delete(shared.resolve("down"));
    var leader = cluster.awaitPrimary(cluster.others(first), TestCluster.TIMEOUT);
    first.start();
    cluster.awaitHealthy();
    leader.execute("INSERT INTO t VALUES (3)");
    var three = now(leader);
    leader.execute("INSERT INTO t VALUES (4)");
    var four = now(leader);
    leader.execute("DROP TABLE t");

    assertThat(look(leader.operate("restore", "--to", four))).isEqualTo("1,2,3,4");
    assertThatThrownBy(() -> leader.operate("restore", "--to", three))
        .hasMessageContaining("--abort` first");
    assertThat(leader.operate("restore", "--abort")).contains("Success");
    assertThat(kept()).isEmpty();

    assertThat(leader.operate("restore", "--to", three, "--replace-data", "--force"))
        .contains("Success");
    cluster.awaitHealthy().execute("INSERT INTO t VALUES (5)");
    var five = now(leader);
    awaitRows("1,2,3,5");
    awaitBackup(leader);
    assertThat(leader.rest().metric("matriarch_archive_hole")).contains(0.0);

    // This time lies on the timeline that the first restore has abandoned.
    assertThat(leader.operate("restore", "--to", four, "--replace-data", "--force"))
        .contains("Success");
    cluster.awaitHealthy();
    awaitRows("1,2,3,4");
    assertThat(look(leader.operate("restore", "--to", five))).isEqualTo("1,2,3,5");
  }

  /** PostgreSQL alone replays all that precedes the commit of the DROP. */
  @Test
  void aDatabaseReturnsThatWasDroppedByTheFirstTransactionAfterTheTarget() throws IOException {
    var first = start("restore-dropped-database", 3);
    first.execute("CREATE TABLE t AS SELECT 1 AS n");
    first.execute("CREATE DATABASE shop");
    first.execute("CREATE DATABASE mail");
    backUp(first);
    var afterBackup = now(first);
    first.execute("DROP DATABASE mail");
    first.execute("INSERT INTO t VALUES (2)");
    awaitRows("1,2");
    // The last commit is several segments and a timeline before the DROP.
    first.query("SELECT pg_create_restore_point('a'), pg_switch_wal()");
    var leader = cluster.others(first).getFirst();
    first.operate("switchover", "--candidate", leader.name(), "--force");
    cluster.awaitHealthy();
    leader.query("SELECT pg_create_restore_point('b'), pg_switch_wal()");
    var time = now(leader);
    leader.query("SELECT pg_create_restore_point('c'), pg_switch_wal()");
    leader.execute("DROP DATABASE shop");

    var ready = leader.operate("restore", "--to", afterBackup);
    assertThat(look(ready, "SELECT current_database()")).isEqualTo("mail");
    assertThat(look(ready)).isEqualTo("1");
    leader.operate("restore", "--abort");

    leader.operate("restore", "--to", time, "--replace-data", "--force");
    cluster.awaitHealthy();
    awaitRows("1,2");
    assertThat(
            leader.query("SELECT datname FROM pg_database WHERE oid > 16383 AND datconnlimit = -1"))
        .containsExactly("shop");
    leader.execute("CREATE DATABASE copied TEMPLATE shop");
  }

  @Test
  void theLatestDataReturnsAfterAllDataDirectoriesAreLost() throws IOException {
    var leader = start("restore-latest", 3);
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    backUp(leader);
    leader.execute("INSERT INTO t VALUES (2)");
    assertThat(step(leader, "archive").isObject()).isTrue();
    var time = Instant.now().plusSeconds(2);
    cluster.nodes().forEach(JvmNode::crash);
    cluster.nodes().forEach(it -> UncheckedFiles.delete(it.dataDir()));
    cluster.startAll();
    var owner = cluster.others(leader).getFirst();
    await("the agents", () -> cluster.isJoined(cluster.nodes()));

    await("a time after the archive's end", () -> Instant.now().isAfter(time));
    assertThatThrownBy(() -> owner.operate("restore", "--to=" + time, "--on", owner.name()))
        .hasMessageContainingAll("nothing was changed", "the WAL archive ends", "latest");
    assertThat(
            owner.operate(
                "restore", "--to", "latest", "--on", owner.name(), "--replace-data", "--force"))
        .contains("Success");
    assertThat(cluster.awaitHealthy()).isEqualTo(owner);
    awaitRows("1,2");
  }

  @Test
  void aHostThatFailsInEachStepCompletesTheRestore() throws IOException {
    var first = start("restore-crashes", 3);
    first.execute("CREATE TABLE t AS SELECT 1 AS n");
    backUp(first);
    first.execute("INSERT INTO t VALUES (2)");
    var time = now(first);
    first.execute("DROP TABLE t");
    var owner = cluster.others(first).getFirst();
    step(first, "archive");

    step(owner, "begin\", \"confirm\": true, \"to\": \"" + time);
    crashIn(owner, "COPYING");
    crashIn(owner, "RECOVERING");
    // The confirmation has lapsed with the restart.
    assertThat(look(first.operate("restore", "--on", owner.name()))).isEqualTo("1,2");
    crashIn(owner, "READY");
    cluster.awaitHealthy();
    assertThat(look(first.operate("restore"))).isEqualTo("1,2");

    step(owner, "confirm\", \"directory\": \"" + step(owner, "status").path("directory").asText());
    await("the pause", () -> owner.rest().self().orElseThrow().path("pause").asBoolean());
    crashIn(owner, "STOPPING");
    crashIn(owner, "REPLACING");
    assertThat(first.operate("restore", "--on", owner.name())).contains("Success");
    assertThat(cluster.awaitHealthy()).isEqualTo(owner);
    awaitRows("1,2");
  }

  /** One member, because those of a test would share the path of the tablespace. */
  @Test
  void aTablespaceAndAWalDirectoryKeepTheirPaths() throws IOException {
    var node = start("restore-tablespace", 1);
    var wal = node.folder().resolve("wal");
    node.stop(TestCluster.TIMEOUT);
    Files.move(node.dataDir().resolve("pg_wal"), wal);
    Files.createSymbolicLink(node.dataDir().resolve("pg_wal"), wal);
    node.start();
    cluster.awaitHealthy();
    backUp(node);
    var tablespace = node.folder().resolve("tablespace");
    asOwner("mkdir", "-m", "700", tablespace.toString()).require();
    node.execute("CREATE TABLESPACE s LOCATION '%s'".formatted(tablespace));
    node.execute("CREATE TABLE t TABLESPACE s AS SELECT 1 AS n");
    assertThatThrownBy(() -> node.operate("restore", "--to", now(node)))
        .hasMessageContaining("a tablespace was created after the backup");

    backUp(node);
    node.execute("INSERT INTO t VALUES (2)");
    var time = now(node);
    node.execute("UPDATE t SET n = 0");
    assertThat(look(node.operate("restore", "--to", time))).isEqualTo("1,2");
    assertThat(kept()).hasSize(3);

    // This is noticed only after the primary has stopped.
    Files.createDirectory(
        Path.of(step(node, "status").path("directory").asText(), "pg_upgrade_output.d"));
    assertThatThrownBy(() -> node.operate("restore", "--replace-data", "--force"))
        .hasMessageContaining("The cluster keeps its data.");
    cluster.awaitHealthy();
    node.operate("restore", "--abort");
    assertThat(kept()).isEmpty();
    assertThat(node.query(ROWS)).containsExactly("0,0");

    node.execute("ALTER SYSTEM SET work_mem = '7MB'");
    node.operate("restore", "--to", time, "--replace-data", "--force");
    assertThat(node.operate("restore", "--finish", "--force")).contains("deleted 3 directories");
    assertThat(kept()).isEmpty();
    assertThat(node.query(ROWS)).containsExactly("1,2");
    assertThat(node.query("SHOW work_mem")).containsExactly("7MB");
    assertThat(node.dataDir().resolve("pg_wal").toRealPath()).isEqualTo(wal);
    assertThat(node.query("SELECT pg_tablespace_location(oid) FROM pg_tablespace"))
        .contains(tablespace.toString());
  }

  /** pgBackRest records the end in whole seconds, so only the next second is known to be later. */
  private void backUp(JvmNode leader) {
    leader.operate("backup", "--type", "full");
    var second = Instant.now().getEpochSecond();
    await("the next second", () -> Instant.now().getEpochSecond() > second);
  }

  private JvmNode start(String name, int size) throws IOException {
    configure(name, size);
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    if (size > 1) {
      cluster.awaitQuorum(leader, size - 1);
    }
    createStanza(leader, leader.dataDir());
    return leader;
  }

  /** Spins, because a step may last less than the interval of {@code await}. */
  private void crashIn(JvmNode owner, String step) throws IOException {
    var file = owner.stateDir().resolve("control/restore");
    var deadline = System.nanoTime() + TestCluster.TIMEOUT.toNanos();
    while (!Files.readString(file).contains('"' + step + '"')) {
      assertThat(System.nanoTime() - deadline).as(() -> step + owner.logTail(30)).isNegative();
      LockSupport.parkNanos(1_000_000);
    }
    owner.crash();
    kept().forEach(OsProcess::killAll);
    owner.start();
    if (!step.equals("COPYING") && !step.equals("STOPPING")) {
      await("the agent", () -> owner.rest().self().isPresent());
    }
  }

  private static JsonNode step(JvmNode node, String step) throws IOException {
    var answer =
        node.rest().post("/restore", "{\"step\": \"%s\"}".formatted(step), TestCluster.TIMEOUT);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    return new ObjectMapper().readTree(answer.body());
  }

  /** Runs the psql command that {@code output} suggests. */
  private String look(String output) {
    return look(output.replaceFirst("(?m)^ *runuser .*", "$0 --dbname=postgres"), ROWS);
  }

  private String look(String output, String query) {
    var line =
        output.lines().map(String::strip).filter(it -> it.startsWith("runuser ")).findFirst();
    assertThat(line).as(output).isPresent();
    var command = "%s -XAtc \"%s\"".formatted(line.get(), query);
    return new Launch(List.of("sh", "-c", command)).from(shared).require().strip();
  }

  private static String now(JvmNode primary) {
    return primary.query("SELECT clock_timestamp()::text").getFirst();
  }

  private List<Path> kept() {
    return cluster.nodes().stream()
        .flatMap(it -> UncheckedFiles.list(it.folder()).stream())
        .filter(it -> it.toString().matches(".*\\.(replaced|restore)"))
        .toList();
  }

  private void awaitBackup(JvmNode leader) {
    await(
        "the backup after the restore",
        () -> leader.rest().get("/cluster").body().matches("(?s).*\"type\": ?\"diff\".*"));
  }

  private void awaitRows(String rows) {
    await(
        "the rows " + rows + " on all members",
        () -> cluster.nodes().stream().allMatch(it -> it.tryQuery(ROWS).equals(Optional.of(rows))));
  }
}
