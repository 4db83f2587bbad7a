package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Embedded Debezium behind HAProxy, in a process of its own that is never restarted, with the
 * manual's settings.
 */
@Tag("interop")
@SuppressWarnings("NullAway.Init")
class DebeziumTest {
  private static final Path ROOT =
      Path.of(System.getProperty("basedir", ""), "..").toAbsolutePath();
  private static final Pattern KEY = Pattern.compile("^change \\{\"id\":(\\d+)}");

  private UpgradedCluster upgraded;
  private TestCluster cluster;

  @Test
  void noChangeIsLostInAFailoverARestartAndAnUpgrade() throws IOException {
    cluster =
        TestCluster.onVirtualNetwork(
            "debezium",
            3,
            UpgradedCluster.strict().with("postgresql.parameters.wal_level", "logical"));
    upgraded = new UpgradedCluster(cluster, UpgradedCluster.UPGRADABLE_17, "18");
    try (var _ = upgraded) {
      upgraded.start();
      var debezium = startDebezium(Router.start(cluster).primary());
      upgraded.beginWrites();
      failOver(debezium);

      var leader = cluster.leader();
      leader.operate("restart", "trial", leader.name(), "--force");
      assertThat(upgraded.awaitWhole()).isEqualTo(leader);
      awaitAllChanges(debezium);

      assertThat(upgrade()).contains("slot debezium is read by Debezium", "Success");
      failOver(debezium);
      upgraded.requireIntact(18);
    }
  }

  private String upgrade() throws IOException {
    var output =
        upgraded
            .awaitWhole()
            .terminal("upgrade", "--to", "18")
            .reading(Files.writeString(cluster.folder().resolve("answer"), "y\n"))
            .run();
    System.out.println(output);
    return output;
  }

  private void failOver(ChildProcess debezium) {
    var leader = upgraded.awaitWhole();
    awaitAllChanges(debezium);
    cluster.await(
        "copies of the slot",
        TestCluster.TIMEOUT.multipliedBy(2),
        () ->
            cluster.others(leader).stream()
                .allMatch(it ->
                    it.tryQuery("SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")
                        .isPresent()));
    leader.crash();
    cluster.awaitPrimary(cluster.others(leader), TestCluster.TIMEOUT);
    awaitAllChanges(debezium);
    leader.start();
    upgraded.awaitWhole();
  }

  private void awaitAllChanges(ChildProcess debezium) {
    upgraded.awaitWrite();
    var missing = new TreeSet<Long>();
    upgraded.log().acknowledgements().all().forEach(it -> missing.add(it.id()));
    Await.until(
        "all changes",
        TestCluster.TIMEOUT,
        () -> {
          debezium.log().lines().stream()
              .flatMap(it -> KEY.matcher(it).results())
              .forEach(it -> missing.remove(Long.valueOf(it.group(1))));
          return missing.isEmpty();
        },
        () -> "missing: %s%n%s".formatted(missing, debezium.log().tail(40)));
  }

  /** It ends with the cluster. */
  private ChildProcess startDebezium(Place primary) throws IOException {
    var manual = Files.readString(ROOT.resolve("docs/production/replication-slots.md"));
    var recommended =
        Pattern.compile("(?s)```properties\n(.*?)```").matcher(manual).results().findFirst();
    var own =
        """
        name=trial
        connector.class=io.debezium.connector.postgresql.PostgresConnector
        offset.storage.file.filename=offsets
        topic.prefix=trial
        database.hostname=%s
        database.port=%d
        database.user=postgres
        database.password=%s
        database.dbname=postgres
        plugin.name=pgoutput
        snapshot.mode=no_data
        converter.schemas.enable=false
        retriable.restart.connector.wait.ms=1000
        """
            .formatted(primary.host(), primary.postgresPort(), NodeFile.PASSWORD);
    var properties =
        Files.writeString(
            cluster.folder().resolve("debezium.properties"),
            own + recommended.orElseThrow().group(1));
    var log = cluster.logs().resolve("debezium.log");
    Files.deleteIfExists(log);
    var debezium =
        new Launch(
                List.of(
                    System.getProperty("java.home") + "/bin/java",
                    "-Xmx256m",
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    Unpacked.path("debezium", "3.7.1") + "/*",
                    ROOT.resolve("deploy/lib/debezium/Consumer.java").toString(),
                    properties.toString()))
            .inside(primary.namespace())
            .from(cluster.folder())
            .start(log);
    Await.until(
        "Debezium",
        TestCluster.TIMEOUT,
        () -> UncheckedFiles.read(log).contains("Processing messages"),
        () -> debezium.log().tail(40));
    return debezium;
  }
}
