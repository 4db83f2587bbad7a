package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;

/**
 * The size of a cluster.
 *
 * @param all the number of members, including witnesses
 * @param witnesses the number of members without PostgreSQL
 */
public record Members(int all, int witnesses) {
  static Members of(TestCluster cluster) {
    return new Members(
        cluster.nodes().size(),
        Math.toIntExact(cluster.nodes().stream().filter(JvmNode::isWitness).count()));
  }

  /** The number of members with PostgreSQL. */
  int data() {
    return all - witnesses;
  }

  /**
   * The {@code synchronous_node_count}: as many members as can fail at once while a majority
   * remains.
   */
  public int copies() {
    return Math.min((all - 1) / 2, data() - 1);
  }

  /** Whether commits can continue after the loss of any one database member. */
  boolean canMissOne(Mode mode) {
    return mode != Mode.STRICT || copies() < data() - 1;
  }

  /**
   * Settings for small servers with enough connections for all clients, and {@link #copies}
   * synchronous standbys.
   */
  public ClusterSettings settings(Mode mode) {
    var settings =
        mode.in(ClusterSettings.small(Bounds.LEASE))
            .with("postgresql.parameters.max_connections", "80")
            .with("postgresql.parameters.max_prepared_transactions", "10")
            // In the data directory: a killed server would leave its segments in /dev/shm.
            .with("postgresql.parameters.dynamic_shared_memory_type", "mmap");
    return mode.isSynchronous()
        ? settings.with("synchronous_node_count", Integer.toString(copies()))
        : settings;
  }

  /** The number of synchronous standbys when all members are healthy. */
  int synchronousStandbys(Mode mode) {
    return switch (mode) {
      case OFF -> 0;
      case ON -> copies();
      case QUORUM, STRICT -> data() - 1;
    };
  }
}
