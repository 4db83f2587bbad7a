package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.multijvm.browser.Browser;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.store.EtcdServers;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Backups on the leader, and the health of repository and archive. */
@Tag("restore")
class BackupTest extends WithPgBackRest {
  private static final String HOLE = "matriarch_archive_hole";
  private static final String FAILING = "matriarch_archive_failing_seconds";

  @Test
  void aSecondRepositoryIsReportedUntilItHasABackup() throws IOException {
    configure("backup-repositories", 1);
    var file = configuration(cluster.nodes().getFirst());
    Files.writeString(
        file,
        Files.readString(file).replace("[main]", "repo2-path=%s/second\n[main]".formatted(shared)));
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    createStanza(leader, leader.dataDir());

    leader.operate("backup");
    await("the warning", () -> leader.operate("list").contains("no good backup in repo2"));

    assertThat(leader.operate("backup", "--repo", "2")).contains("Success");
    await("the end of the warning", () -> !leader.operate("list").contains("no good backup"));
  }

  @Test
  void aFailingArchiverAHoleAndAFailoverAreShownAndANewBackupHeals() throws IOException {
    configure("backup", 3);
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var standby = cluster.others(leader).getFirst();
    assertThatThrownBy(() -> standby.operate("backup"))
        .hasMessageContainingAll("status 1", "pgbackrest --stanza=main stanza-create");
    createStanza(leader, leader.dataDir());

    assertThat(standby.operate("backup", "--if-leader")).contains("no backup was started");
    var output = leader.operate("backup", "--if-leader", "--type", "full");
    var full = backup(leader).at("/last/label").asText();
    assertThat(output).contains("Success: backup %s is complete".formatted(full));
    assertThat(backup(leader).at("/job/percent").asInt()).isEqualTo(100);
    assertThat(leader.rest().metric(HOLE)).contains(0.0);

    Files.createFile(shared.resolve("down"));
    var lost = switchWal(leader);
    await("the failure", () -> leader.rest().metric(FAILING).orElse(0.0) > 0);
    assertThat(leader.operate("list"))
        .contains("unable to archive WAL file", "Last good backup: 0 min ago (full, " + full);
    Files.createFile(shared.resolve("discard"));
    leader.execute("SELECT pg_switch_wal(), pg_reload_conf()");
    await("the hole", () -> backup(standby, leader).path("hole").asText().equals(lost));
    Files.delete(shared.resolve("discard"));
    assertThat(leader.rest().metric(HOLE)).contains(1.0);
    assertThat(standby.operate("list")).contains("hole in the WAL archive: " + lost);

    // The leader loses its quorum while this backup waits for the archive, which is still down.
    var interrupted = CompletableFuture.supplyAsync(() -> standby.operate("backup"));
    awaitBackupStart(leader);
    var programs = programs(leader);
    cluster.others(leader).forEach(JvmNode::freezeAgent);
    await("the end of pgBackRest", () -> programs.stream().noneMatch(ProcessHandle::isAlive));
    assertThatThrownBy(interrupted::join).hasMessageContaining("the backup failed");
    leader.crash();
    Files.delete(shared.resolve("down"));
    cluster.others(leader).forEach(JvmNode::thawAgent);
    var next = cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
    await("the new leader's check", () -> backup(next).path("hole").asText().equals(lost));
    assertThat(backup(next).at("/last/label").asText()).isEqualTo(full);

    var marker = next.stateDir().resolve("control/archive-gap");
    Files.writeString(marker, "a segment was removed");
    assertThat(next.operate("backup", "--type", "diff")).containsPattern(full + "_\\S+D is");
    assertThat(next.rest().metric(HOLE)).contains(0.0);
    await("the end of all problems", () -> !next.rest().self().orElseThrow().has("problems"));
    assertThat(marker).doesNotExist();
  }

  @Test
  void withEtcdAForeignStanzaIsRefusedAndJobsAreJoinedAndEnded() throws IOException {
    configure("backup", 3);
    assumeTrue(EtcdServers.isPossible(), "there is no etcd here: apt-get install etcd-server");
    cluster.useOwnEtcd();
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var standby = cluster.others(leader).getFirst();
    createStanza(leader, shared.resolve("other"));
    var info = shared.resolve("repo/backup/main/backup.info");
    var before = Files.readString(info);
    assertThatThrownBy(() -> standby.operate("backup", "--type", "full"))
        .hasMessageContaining("matriarch backup --stanza-upgrade");
    assertThat(info).hasContent(before);
    assertThat(standby.operate("backup", "--stanza-upgrade", "--type", "incr"))
        .containsPattern("backup \\S+F is complete");

    Files.createFile(shared.resolve("down"));
    var id = start(leader, "diff");
    awaitBackupStart(leader);
    assertThat(start(leader, "diff")).isEqualTo(id);
    assertThatThrownBy(() -> standby.operate("backup", "--type", "full"))
        .hasMessageContaining("a backup with other options is running");
    var programs = programs(leader);
    leader.operate("restart-agent", leader.name(), "--force");
    await("the end of pgBackRest", () -> programs.stream().noneMatch(ProcessHandle::isAlive));

    await("the repository", () -> backup(leader).has("last"));
    start(leader, "diff");
    awaitBackupStart(leader);
    var interrupted = programs(leader);
    leader.operate("switchover", "--candidate", standby.name(), "--force");
    await("the end of pgBackRest", () -> interrupted.stream().noneMatch(ProcessHandle::isAlive));
    Files.delete(shared.resolve("down"));
    assertThat(cluster.awaitHealthy()).isEqualTo(standby);
    assertThat(leader.operate("backup")).containsPattern("backup \\S+I is complete");
    assertThat(standby.rest().metric(HOLE)).contains(0.0);

    assumeTrue(Browser.program().isPresent(), "without chromium");
    try (var browser = Browser.start(Files.createDirectory(cluster.folder().resolve("browser")))) {
      browser.open("http://%s/ui".formatted(leader.place().rest()));
      browser.awaitText("#backups .backup", "Last good backup: 0 min ago (incr");
    }
  }

  @Test
  void aStandbyWithAnotherRepositoryIsReportedAndPassedOver() throws IOException {
    configure("backup-unshared", 3);
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    var stray = cluster.others(leader).getFirst();
    var other = cluster.others(leader).getLast();
    var file = configuration(stray);
    Files.writeString(file, Files.readString(file).replace("/repo\n", "/local\n"));
    createStanza(leader, leader.dataDir());
    createStanza(stray, stray.dataDir());
    leader.operate("backup");

    await(
        "the report",
        () -> leader.rest().get("/cluster").body().contains("lacks the leader's backup"));
    assertThatThrownBy(() -> leader.operate("doctor", "-f", "tsv"))
        .hasMessageContainingAll(
            stray + "\tarchive\terror\tthis member cannot use the backup repository",
            other + "\tarchive\tok\tpgBackRest can read",
            "the members agree on");
    assertThatThrownBy(() -> leader.operate("switchover", "--candidate", stray.name(), "--force"))
        .hasMessageContaining(stray + " cannot archive WAL");

    leader.crash();
    assertThat(cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT)).isEqualTo(other);
  }

  private static String start(JvmNode leader, String type) {
    var answer =
        leader.rest().post("/backup", "{\"type\": \"%s\"}".formatted(type), Duration.ofSeconds(10));
    assertThat(answer.status()).as(answer.body()).isEqualTo(202);
    return answer.body();
  }

  private void awaitBackupStart(JvmNode leader) {
    await(
        "the start of the backup",
        () ->
            !leader
                .query(
                    "SELECT 1 FROM pg_stat_activity WHERE application_name ~ '^pgBackRest .backup'")
                .isEmpty());
  }

  /** The processes of the running backup. */
  private static List<ProcessHandle> programs(JvmNode leader) {
    var found =
        ProcessHandle.of(leader.agentPid().orElseThrow())
            .orElseThrow()
            .children()
            .filter(it -> it.info().commandLine().orElse("").contains("PGPASSFILE=$0"))
            .flatMap(ProcessHandle::children)
            .toList();
    assertThat(found).isNotEmpty();
    return found;
  }

  /** Returns the first segment that waits to be archived afterwards. */
  private static String switchWal(JvmNode leader) {
    leader.execute("CREATE TABLE t AS SELECT 1");
    return leader.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
  }

  private static JsonNode backup(JvmNode node) {
    return backup(node, node);
  }

  private static JsonNode backup(JvmNode asked, JvmNode member) {
    return asked.rest().json("/cluster").stream()
        .flatMap(it -> it.path("members").valueStream())
        .filter(it -> it.path("name").asText().equals(member.name()))
        .map(it -> it.path("backup"))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }
}
