package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's procedures when the WAL archive has commits that the survivors lack. */
@Tag("restore")
class ArchivedCommitsTest extends WithPgBackRest {
  private static final String ROWS = "SELECT string_agg(n::text, ',' ORDER BY n) FROM t";
  private static final String WARNING = "Warning: the WAL archive reaches";

  /** With a file in the shared folder, the repository hangs. */
  private static final String WRAPPER =
      """
      #!/bin/sh
      case "$*" in *" info "*)
        while [ -e "$SHARED/hung" ]; do sleep 1; done
      esac
      exec %s "$@"
      """
          .formatted(Unpacked.path("pgbackrest", "newest"));

  private String major = "";

  @Test
  void aSurvivorIsWarnedOfALaterTimelineAndItsPromotionLeavesThatInTheArchive() throws IOException {
    var first = start("archived-majority");
    var second = cluster.others(first).getFirst();
    var survivor = cluster.others(first).getLast();
    await("the table", () -> survivor.tryQuery(ROWS).isPresent());
    assertThat(survivor.stop(TestCluster.TIMEOUT)).isZero();
    cluster.awaitQuorum(first, 1);
    first.operate("switchover", "--candidate", second.name(), "--force");
    cluster.awaitHealthy(List.of(first, second));
    archiveRow(second, 2);
    var history = Files.readString(inArchive("00000002.history"));
    List.of(first, second).forEach(JvmNode::freezeAgent);
    List.of(first, second).forEach(JvmNode::crash);

    var hung = Files.createFile(shared.resolve("hung"));
    assertThat(recoverMajority(survivor, "--show")).contains("timed out after 5 s");
    Files.delete(hung);
    assertThat(recoverMajority(survivor, "--cluster=trial"))
        .containsPattern(WARNING + " \\S+ on timeline 2, .* on timeline 1,");

    var kept = startWithoutData(survivor);
    assertThat(survivor.operate("restore", "--to", "latest", "--on", survivor.name()))
        .contains("follows timeline 2", "The last commit in it");

    // The operator returns to the survivor's own data.
    survivor.operate("restore", "--abort");
    assertThat(survivor.stop(TestCluster.TIMEOUT)).isZero();
    Files.deleteIfExists(survivor.dataDir());
    Files.move(kept, survivor.dataDir());
    survivor.start();
    cluster.awaitPrimary(List.of(survivor), TestCluster.TIMEOUT);
    assertThat(survivor.query(ROWS)).containsExactly("1");
    await("the last skipped timeline", () -> Files.exists(inArchive("00000015.history")));

    assertThat(inArchive("00000002.history")).content().isEqualTo(history);
    var recovery =
        survivor.launch(
            List.of(
                "init",
                "copy",
                "10.0.0.1",
                "--from-backup",
                "--stanza=main",
                "--timeline=2",
                "--backup=" + shared.resolve("repo"),
                "--dir=" + shared.resolve("copy")));
    assertThat(recovery.require()).contains("timeline 2, up to");
  }

  @Test
  void aForcedFailoverIsWarnedOfAndARestoreKeepsTheCommits() throws IOException {
    var leader = start("archived-failover");
    var standbys = cluster.others(leader);
    var candidate = standbys.getFirst();
    standbys.forEach(it -> await("the table", () -> it.tryQuery(ROWS).isPresent()));
    leader.operate("pause", "--wait");
    standbys.forEach(this::stopPostgres);
    archiveRow(leader, 2);
    leader.crash();
    standbys.forEach(it -> it.operate("restart", it.name(), "--force"));
    await("the warning", () -> failover(candidate).contains(WARNING));

    var hung = Files.createFile(shared.resolve("hung"));
    assertThat(failover(candidate)).contains("no answer within 5 s", "Are you sure");
    Files.delete(hung);

    assertThat(candidate.stop(TestCluster.TIMEOUT)).isZero();
    stopPostgres(candidate);
    assertThat(recoverMajority(candidate, "--cluster=trial")).contains(WARNING);
    var _ = startWithoutData(candidate);
    candidate.operate("restore", "--to", "latest", "--on", candidate.name());
    candidate.operate("restore", "--replace-data", "--ignore-unreachable", "--force");

    assertThat(cluster.awaitPrimary(standbys, TestCluster.TIMEOUT)).isEqualTo(candidate);
    standbys.forEach(it -> await("both rows", () -> it.tryQuery(ROWS).equals(Optional.of("1,2"))));
    assertThat(candidate.rest().post("/check-archive", "", TestCluster.TIMEOUT).body())
        .contains("\"timeline\"", "\"lsn\"");
    await(
        "a timeline that recover-majority has skipped",
        () -> Files.exists(inArchive("00000002.history")));
  }

  private JvmNode start(String name) throws IOException {
    configure(name, 3);
    Files.setPosixFilePermissions(
        Files.writeString(shared.resolve("pgbackrest"), WRAPPER),
        PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster.nodes().forEach(it -> it.setEnvironment("PATH", path()));
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    major = Files.readString(leader.dataDir().resolve("PG_VERSION")).strip();
    createStanza(leader, leader.dataDir());
    leader.operate("backup", "--type", "full");
    leader.execute("CREATE TABLE t AS SELECT 1 AS n");
    return leader;
  }

  private void stopPostgres(JvmNode member) {
    asOwner(PostgresPrograms.usual().path("pg_ctl"), "stop", "-D" + member.dataDir()).require();
  }

  private String path() {
    return shared + ":" + System.getenv("PATH");
  }

  private void archiveRow(JvmNode leader, int row) {
    leader.execute("SET synchronous_commit = local; INSERT INTO t VALUES (%d)".formatted(row));
    var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
    var done = leader.dataDir().resolve("pg_wal/archive_status/%s.done".formatted(segment));
    await(segment + " in the archive", () -> Files.exists(done));
  }

  private String recoverMajority(JvmNode survivor, String option) {
    return survivor
        .terminal("recover-majority", option)
        .with(Map.of("PGBACKREST_CONFIG", configuration(survivor).toString()))
        .with(Map.of("PATH", path(), "SHARED", shared.toString()))
        .require();
  }

  /** Nobody confirms it. */
  private static String failover(JvmNode candidate) {
    return candidate
        .terminal("failover", "--candidate", candidate.name())
        .reading(Path.of("/dev/null"))
        .run();
  }

  /** Returns where the data is. */
  private Path startWithoutData(JvmNode member) throws IOException {
    var kept = Files.move(member.dataDir(), member.folder().resolve("data.old"));
    var mark = member.logMark();
    member.start();
    var state = "the data directory is empty, and the cluster has no leader";
    await(state, () -> member.logSince(mark).stream().anyMatch(it -> it.contains(state)));
    return kept;
  }

  private Path inArchive(String file) {
    return shared.resolve("repo/archive/main/%s-1/%s".formatted(major, file));
  }
}
