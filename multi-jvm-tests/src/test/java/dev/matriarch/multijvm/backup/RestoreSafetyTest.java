package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Unpacked;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A restore costs the cluster no data that the operator has not given up. */
@Tag("restore")
class RestoreSafetyTest extends WithPgBackRest {
  private static final String ROWS = "SELECT string_agg(n::text, ',' ORDER BY n) FROM t";

  /** With a file in the shared folder, a segment vanishes after the restore was planned. */
  private static final String WRAPPER =
      """
      #!/bin/sh
      case "$*" in *" restore "*)
        [ ! -e "$SHARED/vanish" ] || rm "$(cat "$SHARED/vanish")" "$SHARED/vanish"
      esac
      exec %s "$@"
      """
          .formatted(Unpacked.path("pgbackrest", "newest"));

  @Test
  void theCopyRunsNoScheduledJobAgainstTheLivePrimary() throws IOException {
    configure("restore-jobs", 1);
    cluster.nodes().forEach(it -> it.edit("local all all scram-sha-256", "local all all trust"));
    var node = start();
    assumeTrue(
        !node.query("SELECT 1 FROM pg_available_extensions WHERE name = 'pg_cron'").isEmpty(),
        "without pg_cron for this version of PostgreSQL");
    // By default a job connects to port 5432 of this host, which usually is the member's server.
    var livePort = node.place().postgresPort();
    node.operate("edit-config", "--force", "-p", "shared_preload_libraries=pg_cron");
    await("the pending restart", () -> node.operate("list").contains("shared_preload_libraries"));
    node.operate("restart", node.name(), "--force");
    cluster.awaitHealthy();
    node.execute("CREATE EXTENSION pg_cron; CREATE TABLE t AS SELECT 1 AS n");
    backUp(node);
    node.execute(
        "INSERT INTO cron.job (schedule, command, nodename, nodeport, active) VALUES ('@reboot', 'DELETE FROM t', '%s', %d, true)"
            .formatted(node.folder(), livePort));
    var time = node.query("SELECT clock_timestamp()::text").getFirst();
    node.execute("DELETE FROM cron.job; DELETE FROM t; INSERT INTO t VALUES (2)");

    assertThat(node.operate("restore", "--to", time)).contains("The cluster is unchanged");

    // The copy is promoted only briefly, so a scheduler does not always get as far as its job.
    assertThat(copy(node).resolve("matriarch.restore.log"))
        .content()
        .contains("archive recovery complete", "ready to accept read")
        .doesNotContain("pg_cron scheduler", "cron job");
    assertThat(node.query(ROWS)).containsExactly("2");

    node.operate("restore", "--replace-data", "--force");
    await(
        "the scheduler of the restored cluster",
        () -> !node.query("SELECT 1 FROM pg_stat_activity WHERE backend_type ~ 'cron'").isEmpty());
  }

  @Test
  void latestIsRefusedAtAHoleUnlessTheOperatorAcceptsIt() throws IOException {
    configure("restore-hole", 1);
    Files.setPosixFilePermissions(
        Files.writeString(shared.resolve("pgbackrest"), WRAPPER),
        PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster.nodes().forEach(it -> it.setEnvironment("PATH", shared + ":" + System.getenv("PATH")));
    var node = start();
    node.execute("CREATE TABLE t (n int)");
    backUp(node);
    var segments = Stream.of(1, 2, 3, 4).map(it -> archiveRow(node, it)).toList();
    var lost = segments.get(1);
    Files.writeString(shared.resolve("vanish"), inRepository(lost).toString());

    assertThatThrownBy(() -> node.operate("restore", "--to=latest", "--replace-data", "--force"))
        .hasMessageContainingAll("the replay ended early", "--stop-at-hole");
    node.operate("restore", "--abort");
    assertThatThrownBy(() -> node.operate("restore", "--to=latest", "--replace-data", "--force"))
        .hasMessageContainingAll("nothing was changed", lost + " is missing", "--stop-at-hole");
    assertThat(node.query(ROWS)).containsExactly("1,2,3,4");

    node.operate("restore", "--to=latest", "--stop-at-hole", "--replace-data", "--force");
    assertThat(node.query(ROWS)).containsExactly("1");

    // The hole is no longer on the cluster's history.
    archiveRow(node, 5);
    await("the backup", () -> node.operate("backup", "--list").contains("diff"));
    node.operate("restore", "--to=latest", "--replace-data", "--force");
    assertThat(node.query(ROWS)).containsExactly("1,5");
  }

  @Test
  void aDamagedBackupIsRestoredOnlyOnRequest() throws IOException {
    configure("restore-damaged", 1);
    var node = start();
    node.execute("CREATE TABLE t AS SELECT 1 AS n");
    node.execute("CREATE TABLE unread WITH (autovacuum_enabled = off) AS SELECT 1");
    node.execute("CHECKPOINT");
    var file = node.query("SELECT pg_relation_filepath('unread')").getFirst();
    var bytes = Files.readAllBytes(node.dataDir().resolve(file));
    bytes[4000]++;
    Files.write(node.dataDir().resolve(file), bytes);
    assertThatThrownBy(() -> node.operate("backup", "--type=full"))
        .hasMessageContaining("invalid checksums in " + file);
    node.execute("INSERT INTO t VALUES (2)");

    var refusal = node.terminal("restore", "--to=latest").run();
    assertThat(refusal).contains("nothing was changed", "--allow-damaged", "damage is in " + file);
    await("the damage", () -> node.operate("list").contains("invalid checksums in " + file));

    assertThat(node.operate("restore", "--to=latest", "--allow-damaged"))
        .contains("invalid checksums in " + file);
    await(
        "the condition",
        () -> node.operate("list").matches("(?s).*runs a restored copy in \\S+ \\(\\d+ MB, .*"));
    assertThat(node.operate("restore", "--replace-data", "--force"))
        .contains("invalid checksums in " + file);
    await("its end", () -> !node.operate("list").contains("restored copy"));

    assertThat(node.query(ROWS)).containsExactly("1,2");
  }

  private JvmNode start() {
    cluster.startAll();
    var node = cluster.awaitHealthy();
    createStanza(node, node.dataDir());
    return node;
  }

  /** pgBackRest records the end in whole seconds, so only the next second is known to be later. */
  private void backUp(JvmNode node) {
    node.operate("backup", "--type", "full");
    var second = Instant.now().getEpochSecond();
    await("the next second", () -> Instant.now().getEpochSecond() > second);
  }

  /** Returns the segment that has the row. */
  private String archiveRow(JvmNode node, int row) {
    node.execute("INSERT INTO t VALUES (%d)".formatted(row));
    var segment = node.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
    await(
        "the archiver",
        () ->
            node.query("SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
                .isEmpty());
    return segment;
  }

  private Path inRepository(String segment) throws IOException {
    try (var files = Files.walk(shared.resolve("repo/archive"))) {
      return files.filter(it -> it.toString().contains(segment + "-")).findFirst().orElseThrow();
    }
  }

  private static Path copy(JvmNode node) throws IOException {
    try (var files = Files.list(node.folder())) {
      return files.filter(it -> it.toString().endsWith(".restore")).findFirst().orElseThrow();
    }
  }
}
