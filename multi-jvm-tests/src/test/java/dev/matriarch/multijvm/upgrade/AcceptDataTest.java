package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Older data replaces the cluster's, although other members have more WAL. */
@Tag("restore")
class AcceptDataTest {
  private static final String ROWS = "SELECT string_agg(n::text, ',' ORDER BY n) FROM t";

  @Test
  void anEarlierCopyReplacesTheDataAlsoOnAMemberThatReturnsLater() throws IOException {
    try (var cluster = TestCluster.inQuorumMode("accept-data", 3)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var holder = cluster.others(leader).getFirst();
      var absent = cluster.others(leader).getLast();
      leader.execute("CREATE TABLE t AS SELECT 1 AS n");
      var timeline = cluster.timeline();
      restore(leader, holder.folder().resolve("restored"));
      leader.execute("INSERT INTO t VALUES (2)");
      awaitRows(cluster, "1,2");
      absent.crash();
      cluster.await(
          absent + " to be unreachable",
          TestCluster.TIMEOUT,
          () -> holder.rest().get("/cluster").body().contains("not heard"));

      assertThatThrownBy(() ->
              holder.operate("accept-data", holder.name(), "--directory", "../restored", "--force"))
          .hasMessageContainingAll(
              "nothing was changed",
              "the cluster is not paused",
              "running as primary on " + leader,
              absent + " is unreachable",
              "PostgreSQL is running in " + holder.dataDir(),
              "must be beside the data directory");

      pauseAndStop(cluster, leader, holder);
      String[] accept = {
        holder.name(), "--directory", "restored", "--ignore-unreachable", "--force"
      };
      var failedUpgrade = holder.folder().resolve("restored/pg_upgrade_output.d");
      Files.createDirectory(failedUpgrade);
      assertThatThrownBy(() -> holder.operate("accept-data", accept))
          .hasMessageContaining("which pg_upgrade leaves when it fails");
      Files.delete(failedUpgrade);
      assertThat(holder.operate("accept-data", accept)).contains("will be lost", "Success");
      assertThat(holder.operate("accept-data", accept)).contains("has already been accepted");
      holder.execute("INSERT INTO t VALUES (3)");
      absent.start();

      assertThat(cluster.awaitHealthy()).isEqualTo(holder);
      awaitRows(cluster, "1,3");
      assertThat(cluster.timeline()).isGreaterThan(timeline + 1);
      for (var node : cluster.nodes()) {
        assertThat(UncheckedFiles.list(node.folder()))
            .filteredOn(it -> it.toString().endsWith(".replaced"))
            .hasSize(1);
      }
      assertThat(leader.log())
          .anyMatch(it -> it.contains("the data was replaced by that of " + holder));
    }
  }

  @Test
  void aFurtherMemberWithIdenticalDataIsNotCloned() {
    try (var cluster = TestCluster.onLoopback("accept-data-twice", 3)) {
      cluster.startAll();
      var leader = cluster.awaitHealthy();
      var second = cluster.others(leader).getFirst();
      leader.execute("CREATE TABLE t AS SELECT 1 AS n");
      var restored = cluster.others(leader).getLast().folder().resolve("restored");
      restore(leader, restored);
      leader.execute("INSERT INTO t VALUES (2)");
      pauseAndStop(cluster, leader, second);
      String[] accept = {leader.name(), second.name(), "--force"};

      replace(leader, restored);
      assertThatThrownBy(() -> leader.operate("accept-data", accept))
          .hasMessageContaining("Leave " + second + " out");
      replace(second, restored);
      var mark = second.logMark();
      assertThat(leader.operate("accept-data", accept)).contains("Success");

      cluster.awaitHealthy().execute("INSERT INTO t VALUES (3)");
      awaitRows(cluster, "1,3");
      assertThat(second.logSince(mark)).noneMatch(it -> it.contains("creating a replica"));
    }
  }

  @Test
  void aLeaderThatIsResumedWithAnEarlierCopyStepsDown() {
    try (var cluster = TestCluster.inQuorumMode("unaccepted-data", 3)) {
      cluster.startAll();
      var first = cluster.awaitHealthy();
      var leader = cluster.others(first).getFirst();
      var copy = leader.folder().resolve("copy");
      first.execute("CREATE TABLE t AS SELECT 1 AS n");
      backUp(first, copy);
      cluster.awaitQuorum(first, 2);
      first.operate("switchover", "--candidate", leader.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      cluster.awaitQuorum(leader, 2);
      leader.execute("INSERT INTO t VALUES (2)");
      awaitRows(cluster, "1,2");

      leader.operate("pause", "--wait");
      postgres("pg_ctl", "stop", "-D", leader.dataDir().toString());
      replace(leader, copy);
      leader.operate("resume");

      cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
      cluster.awaitHealthy().execute("INSERT INTO t VALUES (3)");
      awaitRows(cluster, "1,2,3");
    }
  }

  private static void replace(JvmNode node, Path data) {
    UncheckedFiles.delete(node.dataDir());
    OsProcess.require(List.of("cp", "-a", data.toString(), node.dataDir().toString()));
  }

  private static void pauseAndStop(TestCluster cluster, JvmNode leader, JvmNode holder) {
    assertThat(leader.rest().patch("/config", "{\"pause\": true}", TestCluster.TIMEOUT).ok())
        .isTrue();
    for (var node : List.of(leader, holder)) {
      cluster.await(
          "the pause on " + node,
          TestCluster.TIMEOUT,
          () -> node.rest().self().filter(it -> it.path("pause").asBoolean()).isPresent());
      postgres("pg_ctl", "stop", "-D", node.dataDir().toString());
    }
    cluster.await(
        "the stop to be reported",
        TestCluster.TIMEOUT,
        () ->
            !holder
                .rest()
                .post("/accept-data", "{\"step\": \"check\"}", TestCluster.TIMEOUT)
                .body()
                .contains("running as primary"));
  }

  private static void backUp(JvmNode source, Path directory) {
    var port = source.place().postgres().replaceFirst(".*:", "");
    var copy = directory.toString();
    postgres(
        "pg_basebackup",
        "-D",
        copy,
        "--checkpoint=fast",
        "--no-sync",
        "-d",
        "host=127.0.0.1 port=%s user=replicator password=%s"
            .formatted(port, NodeFile.REPLICATION_PASSWORD));
    UncheckedFiles.write(directory.resolve("standby.signal"), "");
    OsProcess.require(List.of("chown", "postgres", copy + "/standby.signal"));
  }

  /** As a restore by hand, it ends on a timeline for which no leader was elected. */
  private static void restore(JvmNode source, Path directory) {
    backUp(source, directory);
    var copy = directory.toString();
    postgres(
        "pg_ctl",
        "start",
        "-D",
        copy,
        "-l",
        copy + ".log",
        "-o",
        "-h '' -k " + directory.getParent());
    postgres("pg_ctl", "promote", "-D", copy);
    postgres("pg_ctl", "stop", "-D", copy);
  }

  private static void postgres(String program, String... arguments) {
    var words =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    words.add(PostgresPrograms.usual().path(program));
    words.addAll(List.of(arguments));
    new Launch(words).from(Path.of("/")).require();
  }

  private static void awaitRows(TestCluster cluster, String rows) {
    cluster.await(
        "the rows " + rows + " on all members",
        TestCluster.TIMEOUT,
        () -> cluster.nodes().stream().allMatch(it -> it.tryQuery(ROWS).equals(Optional.of(rows))));
  }
}
