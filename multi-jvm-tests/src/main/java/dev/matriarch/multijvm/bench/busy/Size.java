package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.cluster.ClusterSettings;

/**
 * The size of the database and of the load.
 *
 * @param scale of pgbench's tables; 70 is 1 GB
 * @param writers sessions that run pgbench's default script
 * @param logins clients that connect for each query
 * @param computers sessions that only use CPU
 * @param updatedRows in one statement
 */
public record Size(
    int scale, String sharedBuffers, int writers, int logins, int computers, int updatedRows) {
  public static final Size FULL = new Size(70, "1GB", 200, 64, 150, 2_000_000);

  /** For trying the benchmark itself. */
  public static final Size SMALL = new Size(1, "32MB", 4, 2, 3, 20_000);

  @Override
  public String toString() {
    return "pgbench scale %d, shared_buffers %s".formatted(scale, sharedBuffers);
  }

  /** The settings that both systems share. */
  ClusterSettings cluster() {
    return ClusterSettings.defaults()
        .with("synchronous_mode", "quorum")
        .with("postgresql.parameters.max_connections", "400")
        .with("postgresql.parameters.shared_buffers", sharedBuffers);
  }
}
