package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code backup --list} and {@code backup --test}. */
@Tag("restore")
class BackupInspectionTest extends WithPgBackRest {
  private static final String FAILED = "matriarch_restore_test_failed";
  private static final String PASSED_AT = "matriarch_restore_test_last_success_timestamp_seconds";

  /** A file in the shared folder suspends the replay of a test. */
  private static final String WRAPPER =
      """
      #!/bin/sh
      case $PWD in *.restore-test)
        while [ -e "$SHARED/hold" ]; do touch "$SHARED/held"; sleep 0.1; done
      esac
      exec %s "$@"
      """
          .formatted(Unpacked.path("pgbackrest", "newest"));

  @Test
  void aHoleIsListedAndFailsTheTestWhoseResultOutlivesACrash() throws IOException {
    var node = start(1);
    assertThatThrownBy(() -> node.operate("backup", "--test", "--type", "full"))
        .hasMessageContaining("can be combined only");
    assertThatThrownBy(() -> node.operate("backup", "--test", "--on", "none"))
        .hasMessageContaining("Choose one of: node1");
    assertThat(node.operate("backup", "--test", "--if-leader"))
        .contains("restored and checked on node1");
    archive(node);
    Files.createFile(shared.resolve("discard"));
    var lost = archive(node);
    Files.delete(shared.resolve("discard"));
    archive(node);

    // Until the leader's next status, the segment may just be waiting for the archiver.
    await("the hole", () -> node.operate("backup", "--list").contains("Hole"));
    assertThat(node.operate("backup", "--list"))
        .contains("| good", "Hole: WAL segment " + lost)
        .containsPattern("Restorable: \\S+Z to ");
    assertThat(node.operate("backup", "--list", "-f", "json")).contains("\"hole\":\"" + lost);
    await("the condition", () -> node.operate("list").contains("hole in the WAL archive: " + lost));
    assertThatThrownBy(() -> node.operate("backup", "--test", "-f", "json"))
        .hasMessageContainingAll("status 1", "\"state\":\"failed\"", lost + " is missing");
    assertThat(node.operate("list")).contains("reports a failed restore test on node1");

    // The hole would fail a test of the first backup before its replay.
    node.operate("backup");
    var server = suspendedTest(node);
    node.killAgent();
    node.start();
    await("the cleanup", () -> !server.isAlive() && copies(node).isEmpty());
    await("the result", () -> node.rest().metric(FAILED).orElse(0.0) == 1);
    assertThat(node.rest().metric(PASSED_AT).orElseThrow()).isPositive();
    await("the report", () -> node.operate("list").contains("because its agent was restarted"));
  }

  @Test
  void oneStandbyTestsAndGivesWayToItsPromotion() throws IOException {
    var leader = start(3);
    cluster.awaitQuorum(leader, 2);
    var tester = cluster.others(leader).getFirst();
    var next = cluster.others(leader).getLast();
    assertThat(tester.operate("backup", "--test", "--if-leader"))
        .contains("no restore test was started");
    assertThat(leader.operate("backup", "--test", "--if-leader"))
        .contains("restored and checked on " + tester.name());
    await("the result", () -> next.rest().metric(PASSED_AT).orElse(0.0) > 0);

    var server = suspendedTest(next);
    leader.operate("switchover", "--force", "--candidate", next.name());
    await("the cleanup", () -> !server.isAlive() && copies(next).isEmpty());
    await(
        "the result on the new leader", () -> next.operate("list").contains("restore test passed"));
    assertThat(next.log())
        .anyMatch(it -> it.contains("canceled: %s has become the leader".formatted(next.name())));

    await("the report", () -> next.operate("list").contains("is repeated automatically"));

    Files.delete(shared.resolve("hold"));
    cluster.awaitHealthy();
    var segment = archive(next);
    assertThat(tester.operate("backup", "--test")).contains("Success");
    await("the end of the report", () -> !next.operate("list").contains("canceled"));
    assertThat(tester.operate("backup", "--list", "-f", "json"))
        .contains(segment, "until")
        .doesNotContain("hole");
  }

  private JvmNode start(int size) throws IOException {
    configure("backup-inspection", size);
    Files.setPosixFilePermissions(
        Files.writeString(shared.resolve("pgbackrest"), WRAPPER),
        PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster.nodes().forEach(it -> it.setEnvironment("PATH", shared + ":" + System.getenv("PATH")));
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    createStanza(leader, leader.dataDir());
    leader.operate("backup");
    return leader;
  }

  /** Commits, and returns the segment once the archiver is done with it. */
  private String archive(JvmNode leader) {
    leader.execute("CREATE TABLE t (); DROP TABLE t");
    var segment = leader.query("SELECT pg_walfile_name(pg_switch_wal())").getFirst();
    await(
        "the archiver",
        () -> leader.query("SELECT last_archived_wal FROM pg_stat_archiver").contains(segment));
    return segment;
  }

  /** Returns the postmaster of the copy. */
  private ProcessHandle suspendedTest(JvmNode node) throws IOException {
    Files.createFile(shared.resolve("hold"));
    var _ = node.rest().post("/test-backup", "", TestCluster.TIMEOUT);
    await("the replay", () -> Files.exists(shared.resolve("held")));
    var pid = Files.readAllLines(copies(node).getFirst().resolve("postmaster.pid")).getFirst();
    return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
  }

  private static List<Path> copies(JvmNode node) {
    try (var files = Files.list(node.dataDir().resolveSibling(""))) {
      return files.filter(it -> it.toString().endsWith(".restore-test")).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
