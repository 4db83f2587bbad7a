package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;

/**
 * How many a cluster has.
 *
 * @param all with the witnesses
 * @param witnesses those without PostgreSQL
 */
public record Members(int all, int witnesses) {
  static Members of(TestCluster cluster) {
    return new Members(
        cluster.nodes().size(),
        Math.toIntExact(cluster.nodes().stream().filter(JvmNode::isWitness).count()));
  }

  /** Those with PostgreSQL. */
  int data() {
    return all - witnesses;
  }

  /** As many standbys as members may be lost at the same moment with a majority left. */
  int copies() {
    return Math.min((all - 1) / 2, data() - 1);
  }

  /** Whether commits go on without any one of those that have data. */
  boolean canMissOne(Mode mode) {
    return mode != Mode.STRICT || copies() < data() - 1;
  }

  /** Small servers with room for all clients, and as many copies as these members can afford. */
  public ClusterSettings settings(Mode mode) {
    var settings =
        mode.in(ClusterSettings.small(Bounds.LEASE))
            .with("postgresql.parameters.max_connections", "80")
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
