package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.FreePorts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One running agent gets a repository, a PgBouncer and monitoring, with the real programs. */
@Tag("interop")
class SharedSettingsTest {
  private static final String OWN_OPTIONS =
      """
      [global]
      repo1-s3-key=trial
      repo1-s3-key-secret=trial-secret
      repo1-storage-verify-tls=n
      repo1-bundle=y
      compress-type=lz4
      log-level-file=off
      """;

  @Test
  void sharedSettingsAreAddedWithoutARestartOfTheAgent() {
    try (var cluster = TestCluster.onLoopback("shared-settings", 1, Duration.ofMinutes(1))) {
      var node = cluster.node(1);
      var included = cluster.directory("conf.d");
      UncheckedFiles.write(
          included.resolve("own.conf"), OWN_OPTIONS + "lock-path=" + cluster.directory("locks"));
      node.setEnvironment("PGBACKREST_CONFIG", node.stateDir() + "/pgbackrest.conf");
      node.setEnvironment("PGBACKREST_CONFIG_INCLUDE_PATH", included.toString());
      node.setEnvironment(
          "PATH", Unpacked.path("pgbackrest", "newest").getParent() + ":" + System.getenv("PATH"));
      var file = UncheckedFiles.read(node.file());
      var poolers = PgBouncers.configure(cluster);
      node.edit(_ -> file);
      node.start();
      cluster.awaitHealthy();

      set(
          node,
          "{'pgbouncer': {'socket': '%s/.s.PGSQL.%d'}}"
              .formatted(node.folder(), poolers.place(node).postgresPort()));
      poolers.startAll();
      set(node, "{'pgbouncer': null}");
      cluster.await(
          "the agent to let go",
          TestCluster.TIMEOUT,
          () -> node.rest().self().filter(it -> !it.has("pgbouncer")).isPresent());
      backUpToS3(cluster, node);
      scrape(cluster, node);
    }
  }

  private static void backUpToS3(TestCluster cluster, JvmNode node) {
    try (var s3 = S3Server.start(cluster.directory("s3"), cluster.logs().resolve("s3.log"))) {
      set(
          node,
          "{'backup': {'stanza': 'main', 'repository': 's3://backups', 's3_endpoint': '127.0.0.1:%d'}}"
              .formatted(s3.port()));
      cluster.await(
          "the advice",
          TestCluster.TIMEOUT,
          () -> node.rest().get("/cluster").body().contains("The first backup starts after"));
      node.operate("restart", "--force");
      new Repository(cluster, Unpacked.path("pgbackrest", "newest")).awaitBackup(node);
      assertThat(node.rest().get("/config").body() + node.rest().get("/cluster").body())
          .doesNotContain("trial-secret");
    }
  }

  private static void scrape(TestCluster cluster, JvmNode node) {
    var directory = cluster.directory("prometheus");
    UncheckedFiles.write(
        directory.resolve("prometheus.yml"),
        node.operate("print-config", "prometheus")
            .replace(
                "/etc/prometheus/matriarch-",
                Distribution.program().resolve("../../monitoring").normalize() + "/"));
    var port = FreePorts.next();
    var api = new Rest(new Place("127.0.0.1", port, port, port, Optional.empty()));
    try (var _ =
        new Launch(
                List.of(
                    "prometheus",
                    "--config.file=prometheus.yml",
                    "--storage.tsdb.path=data",
                    "--web.listen-address=127.0.0.1:" + port))
            .from(directory)
            .start(cluster.logs().resolve("prometheus.log"))) {
      cluster.await(
          "a sample",
          TestCluster.TIMEOUT,
          () ->
              api.json("/api/v1/query?query=patroni_primary")
                  .filter(it -> it.at("/data/result/0/value/1").asInt() == 1)
                  .isPresent());
      assertThat(api.get("/api/v1/rules").body()).contains("MatriarchNoPrimary");
    }
  }

  private static void set(JvmNode node, String json) {
    var answer = node.rest().patch("/config", json.replace('\'', '"'), TestCluster.TIMEOUT);
    assertThat(answer.ok()).as(answer.body()).isTrue();
  }
}
