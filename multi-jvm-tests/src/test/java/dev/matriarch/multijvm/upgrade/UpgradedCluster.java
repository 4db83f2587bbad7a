package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.RowWriter;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A cluster whose members have several major versions installed, under numbered writes. */
@SuppressWarnings("NullAway.Init")
final class UpgradedCluster implements AutoCloseable {
  /**
   * 17.12 gives each column an option that 18.6 does not know, so pg_upgrade fails between those.
   */
  static final String UPGRADABLE_17 = "17.10";

  final TestCluster cluster;
  private WriteLog log;
  private RowWriter writer;

  /** The versions lie in paths that differ only by their number, as packages install them. */
  UpgradedCluster(TestCluster cluster, String... versions) throws IOException {
    this.cluster = cluster;
    for (var version : versions) {
      var major = major(version);
      Files.createDirectories(bin(major).getParent());
      Files.createSymbolicLink(bin(major), PostgresPrograms.of(version).folder());
    }
    cluster.nodes().forEach(it -> it.setPrograms(new PostgresPrograms(bin(major(versions[0])))));
  }

  static int major(String version) {
    return Integer.parseInt(version.substring(0, 2));
  }

  /**
   * The default suspicion: while the primary is stopped, nothing else shows that its agent lives.
   */
  static ClusterSettings strict() {
    return TestCluster.quorumMode().with("synchronous_mode_strict", "true").with("suspicion", "2");
  }

  private Path bin(int major) {
    return cluster.folder().resolve("postgresql/%d/bin".formatted(major));
  }

  JvmNode start() {
    cluster.startAll();
    var leader = awaitWhole();
    leader.execute("CREATE EXTENSION amcheck");
    log = WriteLog.create(leader.target());
    return leader;
  }

  JvmNode awaitWhole() {
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, cluster.nodes().size() - 1);
    return leader;
  }

  void beginWrites() {
    var plan =
        new RowWriter.Plan(
            "upgrade", Duration.ofSeconds(5), Duration.ofMillis(20), Duration.ofMillis(100));
    writer = RowWriter.searching(cluster.nodes().stream().map(JvmNode::target).toList(), plan, log);
    awaitWrite();
  }

  WriteLog log() {
    return log;
  }

  void awaitWrite() {
    var since = System.nanoTime();
    cluster.await(
        "a commit",
        TestCluster.TIMEOUT,
        () -> log.acknowledgements().first(it -> it.acknowledged() > since).isPresent());
  }

  Duration longestPause(long since) {
    return log.acknowledgements().longestGap(since, System.nanoTime());
  }

  /** Every member runs this version, has every acknowledged commit, and has sound indexes. */
  void requireIntact(int major) {
    var leader = awaitWhole();
    awaitWrite();
    writer.close();
    for (var node : cluster.nodes()) {
      assertThat(node.query("SHOW server_version").getFirst()).matches(major + "\\D.*");
      cluster.await(
          "all commits on " + node,
          TestCluster.TIMEOUT,
          () -> log.lostOn(node.target()).keys().isEmpty());
    }
    if (major >= 14) {
      leader.execute("ALTER EXTENSION amcheck UPDATE; CREATE TABLE checked (); DROP TABLE checked");
      var end = leader.query("SELECT pg_current_wal_flush_lsn()").getFirst();
      for (var node : cluster.nodes()) {
        var replayed =
            "SELECT coalesce(pg_last_wal_replay_lsn() >= '%s' OR NOT pg_is_in_recovery(), true)"
                .formatted(end);
        cluster.await(
            "the replay on " + node,
            TestCluster.TIMEOUT,
            () -> node.tryQuery(replayed).equals(Optional.of("t")));
        var port = node.place().postgres().replaceFirst(".*:", "");
        asOwner(
            bin(major).resolve("pg_amcheck").toString(),
            "--heapallindexed",
            "--host=" + node.folder(),
            "--port=" + port,
            "postgres");
      }
    }
    assertThat(log.acknowledgements().twoWriters()).isEmpty();
    cluster.await(
        "the removal of the scratch files",
        TestCluster.TIMEOUT,
        () -> beside(".*\\.upgrade.*").isEmpty());
  }

  String asOwner(String... command) {
    var words =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    words.addAll(List.of(command));
    return new Launch(words).from(cluster.folder()).require();
  }

  /** The directories beside the data directories. */
  List<Path> beside(String pattern) {
    return cluster.nodes().stream()
        .flatMap(it -> UncheckedFiles.list(it.folder()).stream())
        .filter(it -> it.getFileName().toString().matches(pattern))
        .toList();
  }

  @Override
  public void close() {
    try (var _ = cluster;
        var _ = writer) {
      // Both end, whichever fails.
    }
  }
}
