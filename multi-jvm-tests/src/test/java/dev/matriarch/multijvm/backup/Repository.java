package dev.matriarch.multijvm.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** A repository that all members of a cluster use, with a given version of pgBackRest. */
public record Repository(TestCluster cluster, Path program) {
  public static ClusterSettings archiving(ClusterSettings settings) {
    return settings
        .with("backup", "{stanza: main}")
        .with("postgresql.parameters.archive_mode", "'on'")
        .with(
            "postgresql.parameters.archive_command", "'pgbackrest --stanza=main archive-push %p'");
  }

  /** Configures the members, which must not have started. */
  public static Repository inDirectory(TestCluster cluster, String version) {
    return configure(cluster, version, "repo1-path=" + cluster.directory("repository"));
  }

  static Repository configure(TestCluster cluster, String version, String options) {
    var repository = new Repository(cluster, Unpacked.path("pgbackrest", version));
    for (var node : cluster.nodes()) {
      UncheckedFiles.write(
          configuration(node),
          """
          [global]
          %s
          repo1-bundle=y
          repo1-retention-full=1
          lock-path=%s/lock
          log-level-file=off
          compress-type=lz4
          start-fast=y
          [main]
          pg1-path=%s
          pg1-socket-path=%2$s
          pg1-port=%d
          """
              .formatted(options, node.folder(), node.dataDir(), node.place().postgresPort()));
      node.setEnvironment("PGBACKREST_CONFIG", configuration(node).toString());
      node.setEnvironment("PATH", repository.program.getParent() + ":" + System.getenv("PATH"));
    }
    return repository;
  }

  /** Returns when the agent knows that archiving works, which has failed without the stanza. */
  public void createStanza(JvmNode leader) {
    cluster
        .asPostgres(
            program.toString(),
            "--config=" + configuration(leader),
            "--stanza=main",
            "stanza-create")
        .require();
    // After three failures, the archiver pauses until it has a new file.
    leader.execute("SELECT pg_create_restore_point('stanza'), pg_switch_wal()");
    cluster.await("working archiving", TestCluster.TIMEOUT, () -> archives(leader));
  }

  private static boolean archives(JvmNode leader) {
    return leader
            .query("SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
            .isEmpty()
        && leader
            .rest()
            .self()
            .filter(it -> !it.path("backup").hasNonNull("archive_failing_since"))
            .isPresent();
  }

  /**
   * Waits for the last backup that this member has started, and for the next second, because
   * pgBackRest records its end in whole seconds.
   */
  public void awaitBackup(JvmNode leader) {
    cluster.await("the backup", Duration.ofMinutes(10), () -> hasCompletedBackup(leader));
    var second = Instant.now().getEpochSecond();
    cluster.await(
        "the next second", TestCluster.TIMEOUT, () -> Instant.now().getEpochSecond() > second);
  }

  private static boolean hasCompletedBackup(JvmNode leader) {
    var job = leader.rest().self().map(it -> it.path("backup").path("job"));
    var state = job.map(it -> it.path("state").asText()).orElse("");
    assertThat(state).as("%s", job).isNotEqualTo("failed");
    return state.equals("done");
  }

  private static Path configuration(JvmNode node) {
    return node.folder().resolve("pgbackrest.conf");
  }
}
