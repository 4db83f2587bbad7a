package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of the manual's page, from PostgreSQL 15 to 17 and back. */
@Tag("upgrade")
class MajorUpgradeTest {
  private static final Path PAGE =
      Path.of(System.getProperty("basedir", ""))
          .toAbsolutePath()
          .resolve("../docs/operation/replacing-data.md");
  private static final Pattern COMMANDS = Pattern.compile("(?s)```sh\n(.*?)```");
  private static final String ROWS = "SELECT count(*) FROM kept";

  @Test
  void theCommandsOfTheManualUpgradeAClusterAndTakeItBack() throws IOException {
    var page = Files.readString(PAGE).split("## Returning to the old version", -1);
    var commands = commands(page[0]);
    try (var cluster = TestCluster.inQuorumMode("major-upgrade", 3)) {
      var old = linked(cluster, 15);
      var next = linked(cluster, 17);
      cluster.nodes().forEach(it -> it.setPrograms(old));
      cluster.startAll();
      cluster.awaitQuorum(cluster.awaitHealthy(), 2);
      var leader = cluster.others(cluster.leader()).getFirst();
      leader.operate("switchover", "--candidate", leader.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      var timeline = cluster.timeline();
      leader.execute("CREATE TABLE kept (n int PRIMARY KEY)");
      leader.execute("INSERT INTO kept SELECT generate_series(1, 10000)");
      var variables = commands.stream().filter(it -> it.matches("[A-Z]+=.*")).toList();

      run(cluster, leader, variables, commands.subList(variables.size(), commands.size()));

      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      assertThat(cluster.timeline()).isEqualTo(timeline + 1);
      assertThat(leader.operate("history")).contains("the data was replaced");
      cluster.awaitQuorum(leader, 2);
      leader.execute("CREATE EXTENSION amcheck");
      leader.execute("INSERT INTO kept VALUES (0)");
      for (var node : cluster.nodes()) {
        awaitData(cluster, node, 17, "10001");
        run(
            cluster,
            node,
            variables,
            List.of(next.path("pg_amcheck") + " --heapallindexed postgres"));
        assertThat(node.log()).anyMatch(it -> it.contains("uses bin_dir " + next.folder()));
      }

      leader.crash();
      var successor = cluster.awaitHealthy(cluster.others(leader));
      assertThat(successor.query(ROWS)).containsExactly("10001");
      leader.start();
      cluster.awaitHealthy();
      leader.operate("switchover", "--candidate", leader.name(), "--force");
      assertThat(cluster.awaitHealthy()).isEqualTo(leader);

      var aside =
          UncheckedFiles.list(leader.folder()).stream()
              .map(it -> it.getFileName().toString())
              .filter(it -> it.matches("data\\..*\\.replaced"))
              .toList();
      assertThat(aside).hasSize(1);
      var back =
          page[1].replace(".20270314T020000.replaced", aside.getFirst().substring("data".length()));
      run(cluster, leader, variables, commands(back));

      assertThat(cluster.awaitHealthy()).isEqualTo(leader);
      cluster.nodes().forEach(it -> awaitData(cluster, it, 15, "10000"));
    }
  }

  /** Both versions in paths that differ only by their number, as packages install them. */
  private static PostgresPrograms linked(TestCluster cluster, int major) throws IOException {
    var parent = Files.createDirectories(cluster.folder().resolve("postgresql/" + major));
    return new PostgresPrograms(
        Files.createSymbolicLink(parent.resolve("bin"), PostgresPrograms.of(major).folder()));
  }

  private static void awaitData(TestCluster cluster, JvmNode node, int major, String rows) {
    cluster.await(
        rows + " rows on " + node,
        TestCluster.TIMEOUT,
        () -> node.tryQuery(ROWS).equals(Optional.of(rows)));
    assertThat(node.query("SHOW server_version").getFirst()).startsWith(major + ".");
  }

  private static List<String> commands(String text) {
    return COMMANDS.matcher(text).results().flatMap(it -> it.group(1).lines()).toList();
  }

  /** Only root can read the test's configuration files, so root runs {@code matriarch}. */
  private static void run(
      TestCluster cluster, JvmNode node, List<String> variables, List<String> commands) {
    var environment =
        Map.of(
            "PGHOST", node.folder().toString(),
            "PGPORT", node.place().postgres().replaceFirst(".*:", ""),
            "PATH", Distribution.program().getParent() + ":" + System.getenv("PATH"),
            "MATRIARCH_JAVA_HOME", System.getProperty("java.home"),
            "MATRIARCH_CACHE_DIR", Distribution.CACHE.toString(),
            "PATRONICTL_CONFIG_FILE", cluster.folder().resolve(node + ".yml").toString());
    for (var command : commands) {
      var script =
          (String.join("\n", variables) + "\necho y | " + command)
              .replace("node1", node.name())
              .replace("/usr/lib/postgresql", cluster.folder() + "/postgresql")
              .replace("/var/lib/postgresql/matriarch", node.dataDir().toString());
      var user = command.startsWith("matriarch ") ? "root" : "postgres";
      var shell =
          List.of(
              "setpriv", "--reuid", user, "--regid", user, "--init-groups", "bash", "-c", script);
      System.out.printf(
          "$ %s%n%s", command, new Launch(shell).from(node.folder()).with(environment).require());
    }
  }
}
