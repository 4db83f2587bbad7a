package dev.matriarch.multijvm;

import static dev.matriarch.multijvm.cluster.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.OsProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The only standby with some commits is reverted to a snapshot, and then the leader dies. */
@Tag("failover")
class RevertedStandbyTest {
  private static final String ROWS = "SELECT count(*) FROM t";
  private static final String MISSING = "commits were confirmed up to";
  private static final Pattern PROMISED = Pattern.compile("\"promised\"[^}]*?\"term\"\\D*(\\d+)");
  private static final Pattern LOCATION = Pattern.compile("\"location\": ?(\\d+)");

  @Test
  void theClusterWaitsForTheFormerLeader() {
    try (var cluster = cluster("reverted-standby")) {
      var former = revertStandbyAndLoseLeader(cluster);

      former.start();

      var leader = cluster.awaitHealthy();
      assertThat(leader.query(ROWS)).containsExactly("100");
      leader.execute("INSERT INTO t VALUES (101)");
    }
  }

  @Test
  void aForcedFailoverReportsTheLoss() {
    try (var cluster = cluster("reverted-standby-forced")) {
      var former = revertStandbyAndLoseLeader(cluster);
      var forced = cluster.others(former).getLast();

      var output = forced.operate("failover", "--candidate", forced.name(), "--force");

      assertThat(output).contains("Successfully failed over", "confirmed commits are lost");
      assertThat(forced.query(ROWS)).containsExactly("0");
      former.start();
      cluster.awaitQuorum(cluster.awaitHealthy(), 2);
      forced.crash();
      cluster.awaitPrimary(cluster.others(forced), TIMEOUT).execute("INSERT INTO t VALUES (1)");
    }
  }

  private static TestCluster cluster(String name) {
    var settings = TestCluster.quorumMode().with("synchronous_mode_strict", "true");
    return TestCluster.onLoopback(name, 3, settings);
  }

  /** Returns the dead leader, once elections without it have failed. */
  private static JvmNode revertStandbyAndLoseLeader(TestCluster cluster) {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    var standbys = cluster.others(leader);
    var reverted = standbys.getFirst();
    var lagging = standbys.getLast();
    var snapshot = cluster.directory("snapshot");
    cluster.awaitQuorum(leader, 2);
    leader.execute("CREATE TABLE t (n int)");
    cluster.await("the table", TIMEOUT, () -> lagging.tryQuery(ROWS).isPresent());
    reverted.crash();
    copy(reverted.dataDir(), snapshot.resolve("data"));
    copy(reverted.stateDir(), snapshot.resolve("state"));
    reverted.start();
    cluster.awaitQuorum(cluster.awaitHealthy(), 2);

    freezeSender(leader, lagging);
    leader.execute("INSERT INTO t SELECT generate_series(1, 100)");
    awaitObservation(cluster, leader);
    freezeSender(leader, reverted); // it keeps the slot, so the standby cannot catch up
    reverted.crash();
    copy(snapshot.resolve("data"), reverted.dataDir());
    copy(snapshot.resolve("state"), reverted.stateDir());
    reverted.start();
    cluster.await("the snapshot to run", TIMEOUT, () -> reverted.tryQuery("SELECT 1").isPresent());
    cluster.await(
        "the forecast",
        TIMEOUT,
        () ->
            lagging
                .rest()
                .get("/cluster")
                .body()
                .contains("no failover would be possible: " + MISSING));

    var term = promisedTerm(lagging);
    leader.crash();
    cluster.await(
        "five elections, or a failover",
        TIMEOUT,
        () -> promisedTerm(lagging) >= term + 5 || cluster.primary(standbys).isPresent());
    assertThat(cluster.primary(standbys)).as("a primary without the rows").isEmpty();
    for (var standby : standbys) {
      cluster.await("the reason", TIMEOUT, () -> explain(standby).contains(MISSING));
    }
    return leader;
  }

  /** The agent has observed its standbys once it reports WAL that was written afterward. */
  private static void awaitObservation(TestCluster cluster, JvmNode leader) {
    var end = Long.parseLong(leader.query("SELECT pg_current_wal_insert_lsn() - '0/0'").getFirst());
    leader.execute("CREATE TABLE later ()");
    cluster.await(
        "the next observation",
        TIMEOUT,
        () -> {
          var location = LOCATION.matcher(leader.rest().get("/patroni").body());
          return location.find() && Long.parseLong(location.group(1)) > end;
        });
  }

  private static long promisedTerm(JvmNode node) {
    try {
      var state = Files.readString(node.stateDir().resolve("voter.json"));
      return Long.parseLong(PROMISED.matcher(state).results().findFirst().orElseThrow().group(1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String explain(JvmNode node) {
    return node.rest().get("/explain?format=text").body();
  }

  private static void copy(Path from, Path to) {
    OsProcess.require(List.of("rm", "-rf", to.toString()));
    OsProcess.require(List.of("cp", "-a", from.toString(), to.toString()));
  }

  private static void freezeSender(JvmNode leader, JvmNode standby) {
    var sender =
        leader.query(
            "SELECT pid FROM pg_stat_replication WHERE application_name LIKE '%s%%'"
                .formatted(standby));
    OsProcess.signal("STOP", Long.parseLong(sender.getFirst()));
  }
}
