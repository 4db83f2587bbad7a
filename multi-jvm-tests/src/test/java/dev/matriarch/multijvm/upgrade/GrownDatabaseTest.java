package dev.matriarch.multijvm.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.backup.Repository;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.AcknowledgedRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The procedures on a {@link GrownDatabase}, under numbered writes. {@code -Dgrown.percent=1} runs
 * them on a small one.
 */
@Tag("grown")
@SuppressWarnings("NullAway.Init")
class GrownDatabaseTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern ESTIMATE = Pattern.compile("Writes pause for about (\\d+) s");

  private final GrownDatabase database =
      new GrownDatabase(Integer.getInteger("grown.percent", 100));
  private final SoftAssertions softly = new SoftAssertions();

  /** The rows that the revert and the restore have discarded. */
  private final Set<Long> discarded = new HashSet<>();

  private UpgradedCluster upgraded;
  private TestCluster cluster;
  private Repository repository;
  private String digest;

  @Test
  void aGrownDatabaseIsUpgradedRevertedUpgradedAgainAndRestored(@TempDir Path disk)
      throws IOException {
    var settings =
        Repository.archiving(UpgradedCluster.strict())
            .with("postgresql.parameters.wal_level", "logical")
            .with("postgresql.parameters.shared_buffers", "128MB")
            .with("postgresql.parameters.max_wal_size", "256MB");
    cluster = TestCluster.onLoopback("grown", 3, settings);
    upgraded = new UpgradedCluster(cluster, UpgradedCluster.UPGRADABLE_17, "18");
    try (var _ = upgraded) {
      var wal = cluster.directory("wal");
      var tablespace = cluster.directory("tablespace");
      for (var node : cluster.nodes()) {
        mount(node, wal, tablespace, Files.createDirectory(disk.resolve(node.name())));
      }
      repository = Repository.inDirectory(cluster, "newest");
      var leader = upgraded.start();
      repository.createStanza(leader);
      psql(leader, database.creation(tablespace.resolve("cold")));
      digest = psql(leader, database.digest());
      upgraded.beginWrites();
      report("created");

      var oldTimeline = cluster.timeline();
      upgrade();
      operate("upgrade", "--revert", "--force");
      discard(it -> it.timeline() > oldTimeline, it -> it.timeline() <= oldTimeline);
      requireIntact(17);
      deleteRevertedData(wal, tablespace);

      upgrade();
      operate("upgrade", "--finish", "--force");
      restore();
      operate("restore", "--finish", "--force");
      requireIntact(18);
      assertThat(upgraded.beside("data\\..*")).isEmpty();
      softly.assertAll();
    }
  }

  /**
   * A tablespace has the same path on all members, so each gets a mount namespace. The large table
   * is on the disk, because up to six copies of it exist at once.
   */
  private void mount(JvmNode node, Path wal, Path tablespace, Path disk) {
    var script =
        """
        mount -t tmpfs wal "$1"
        mount --bind "$3" "$2"
        install -d -m 700 -o postgres -g postgres "$1" "$2" "$2/cold"
        touch "$3/mounted"
        exec tail -f /dev/null
        """;
    var holder =
        new Launch(
                List.of(
                    "unshare",
                    "--mount",
                    "sh",
                    "-ec",
                    script,
                    "sh",
                    wal.toString(),
                    tablespace.toString(),
                    disk.toString()))
            .from(cluster.folder())
            .start(cluster.logs().resolve("mounts.log"));
    cluster.await(
        "the mounts of " + node, TestCluster.TIMEOUT, () -> Files.exists(disk.resolve("mounted")));
    node.useMountsOf(holder);
    node.edit(
        "  bin_dir:",
        "  basebackup: {waldir: %s/main, checkpoint: fast}\n  bin_dir:".formatted(wal));
    node.edit(
        "\nbootstrap:\n",
        "\nbootstrap:\n  initdb: [data-checksums, {waldir: %s/main}]\n".formatted(wal));
  }

  private void upgrade() throws IOException {
    var leader = cluster.leader();
    var changes = cluster.directory("consumer").resolve("changes-" + cluster.timeline());
    try (var _ = consume(leader, changes)) {
      var since = System.nanoTime();
      var output =
          leader
              .terminal("upgrade", "--to", "18", "--max-outage", "10min")
              .reading(Files.writeString(cluster.folder().resolve("answer"), "y\n"))
              .require();
      report(output);
      upgraded.awaitWrite();
      var estimate =
          Double.parseDouble(ESTIMATE.matcher(output).results().findFirst().orElseThrow().group(1));
      var outage = upgraded.longestPause(since).toMillis() / 1000.0;
      report("estimate %.0f s, outage %.1f s".formatted(estimate, outage));
      if (database.percent() >= 100) {
        softly.assertThat(estimate).isBetween(outage / 2, outage * 2);
        softly.assertThat(output).contains("run in psql, in each database");
      }
      var rows = keys(it -> it.invoked() > since);
      cluster.await(
          "all changes at the consumer", TIMEOUT, () -> consumed(changes).containsAll(rows));
    }
    requireIntact(18);
  }

  /** Begins with a new slot, as a consumer must after a revert. */
  private ChildProcess consume(JvmNode leader, Path changes) {
    psql(
        leader,
        """
        SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'reader';
        SELECT pg_create_logical_replication_slot('reader', 'test_decoding', failover => true);
        """);
    var consumer =
        client(
                leader,
                "pg_recvlogical",
                "--dbname=postgres",
                "--slot=reader",
                "--start",
                "--fsync-interval=1",
                "--file=" + changes)
            .start(cluster.logs().resolve("consumer.log"));
    cluster.await("the first change", TIMEOUT, () -> Files.exists(changes));
    return consumer;
  }

  private static Set<Long> consumed(Path changes) {
    return Pattern.compile("id\\[bigint]:(\\d+)")
        .matcher(UncheckedFiles.read(changes))
        .results()
        .map(it -> Long.valueOf(it.group(1)))
        .collect(Collectors.toSet());
  }

  private void restore() {
    var before = System.nanoTime();
    var target = cluster.leader().query("SELECT clock_timestamp()::text").getFirst();
    var after = System.nanoTime();
    psql(cluster.leader(), "DROP DATABASE tenant2");
    operate("restore", "--to", target, "--replace-data", "--force");
    discard(it -> it.invoked() > after, it -> it.acknowledged() < before);
  }

  /** Checks which rows of earlier timelines are gone. All rows of the new timeline must exist. */
  private void discard(
      Predicate<AcknowledgedRow> mustBeGone, Predicate<AcknowledgedRow> mustExist) {
    var leader = awaitClones();
    var timeline = cluster.timeline();
    var lost = new HashSet<>(upgraded.log().lostOn(leader.target()).keys());
    lost.removeAll(discarded);
    assertThat(lost)
        .isNotEmpty()
        .containsAll(keys(mustBeGone.and(it -> it.timeline() < timeline)))
        .doesNotContainAnyElementsOf(keys(mustExist.or(it -> it.timeline() >= timeline)));
    discarded.addAll(lost);
  }

  private List<Long> keys(Predicate<AcknowledgedRow> wanted) {
    return upgraded.log().acknowledgements().where(wanted).all().stream()
        .map(AcknowledgedRow::id)
        .toList();
  }

  /** The manual leaves this to the operator. */
  private void deleteRevertedData(Path wal, Path tablespace) {
    for (var node : cluster.nodes()) {
      node.onHost(
              List.of(
                  "find",
                  node.folder().toString(),
                  wal.toString(),
                  tablespace.toString(),
                  "-maxdepth",
                  "1",
                  "-name",
                  "*.replaced",
                  "-exec",
                  "rm",
                  "-r",
                  "{}",
                  "+"))
          .require();
    }
  }

  private JvmNode awaitClones() {
    cluster.await("the clones", TIMEOUT, () -> cluster.isHealthy(cluster.nodes()));
    return upgraded.awaitWhole();
  }

  private void requireIntact(int major) {
    var leader = awaitClones();
    repository.awaitBackup(leader);
    report("cloned and backed up");
    upgraded.awaitWrite();
    var rows = keys(it -> !discarded.contains(it.id()));
    for (var node : cluster.nodes()) {
      assertThat(node.query("SHOW server_version").getFirst()).startsWith(major + ".");
      assertThat(Files.isSymbolicLink(node.dataDir().resolve("pg_wal"))).isTrue();
      cluster.await(
          "all commits on " + node,
          TIMEOUT,
          () -> upgraded.log().storedOn(node.target()).containsAll(rows));
      assertThat(psql(node, database.digest())).isEqualTo(digest);
      assertThat(
              client(
                      node,
                      "pg_amcheck",
                      "--heapallindexed",
                      "--jobs=2",
                      "--database=postgres",
                      "--database=tenant*")
                  .require())
          .isEmpty();
    }
    assertThat(upgraded.log().acknowledgements().twoWriters()).isEmpty();
    report("all members are intact");
  }

  private void operate(String command, String... options) {
    report(cluster.leader().operate(command, options));
  }

  private String psql(JvmNode node, String script) {
    var file = cluster.folder().resolve("script.sql");
    UncheckedFiles.write(file, script);
    return client(node, "psql", "-XAtq", "--set=ON_ERROR_STOP=1").reading(file).require();
  }

  private Launch client(JvmNode node, String program, String... options) {
    var words = Stream.concat(Stream.of(PostgresPrograms.of(18).path(program)), Stream.of(options));
    return cluster
        .asPostgres(words.toArray(String[]::new))
        .with(
            Map.of("PGHOST", node.folder().toString(), "PGPORT", "" + node.place().postgresPort()));
  }

  private static void report(String text) {
    System.out.println(Instant.now() + " " + text);
  }
}
