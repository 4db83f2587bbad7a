package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.Launch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs pgbench on the clients' host. It works in the cluster's folder, so it ends with the cluster.
 */
public final class Pgbench {
  private Pgbench() {}

  /**
   * Starts it.
   *
   * @param schema holds its tables
   */
  public static ChildProcess start(
      TestCluster cluster, JvmNode primary, String schema, String... options) {
    var command = new ArrayList<>(List.of(PostgresPrograms.usual().path("pgbench")));
    command.addAll(List.of(options));
    command.add(
        "host=%s port=%d user=postgres dbname=postgres options=-csearch_path=%s"
            .formatted(primary.place().host(), primary.place().postgresPort(), schema));
    return new Launch(command)
        .inside(Optional.of(cluster.network().clients()))
        .from(cluster.folder())
        .with(Map.of("PGPASSWORD", NodeFile.PASSWORD))
        .start(cluster.folder().resolve("pgbench-%d.log".formatted(System.nanoTime())));
  }

  /** Creates its tables in the schema {@code public}. */
  public static void createTables(TestCluster cluster, JvmNode primary, int scale) {
    try (var pgbench = start(cluster, primary, "public", "-i", "-q", "-s", "" + scale)) {
      if (!pgbench.runFor(Duration.ofMinutes(10))) {
        throw new IllegalStateException("pgbench -i did not finish within ten minutes");
      }
    }
  }
}
