package dev.matriarch.multijvm.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.PooledLoad;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.time.Duration;

/** Three members in mode quorum with a PgBouncer each. */
record PooledCluster(TestCluster cluster, PgBouncers poolers) implements AutoCloseable {
  static PooledCluster of(TestCluster cluster) {
    return new PooledCluster(cluster, PgBouncers.configure(cluster));
  }

  /** Starts what is down, and returns the leader. */
  JvmNode ready() {
    cluster.startAll();
    var leader = cluster.awaitHealthy();
    cluster.awaitQuorum(leader, 2);
    poolers.startAll();
    cluster.await(
        "the leader to know all PgBouncers",
        TestCluster.TIMEOUT,
        () ->
            leader.rest().json("/cluster").stream()
                    .flatMap(it -> it.findValues("pgbouncer").stream())
                    .filter(it -> it.path(0).asText().equals("open"))
                    .count()
                == 3);
    return leader;
  }

  Rest.Answer switchOver(JvmNode leader) {
    return leader
        .rest()
        .post("/switchover", "{\"leader\": \"%s\"}".formatted(leader), TestCluster.TIMEOUT);
  }

  /** Requires that no client of pgbench fails during the action, through any of the PgBouncers. */
  Duration withoutErrors(Runnable action, String... options) {
    var loads = cluster.nodes().stream().map(it -> poolers.load(it, options)).toList();
    action.run();
    var results = loads.stream().map(PooledLoad::finish).toList();
    assertThat(results).allSatisfy(it -> assertThat(it.errors()).isEmpty());
    var slowest =
        results.stream().map(PooledLoad.Result::slowest).max(Duration::compareTo).orElseThrow();
    System.out.printf("through PgBouncer: slowest transaction %d ms%n", slowest.toMillis());
    return slowest;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
