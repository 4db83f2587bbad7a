package dev.matriarch.multijvm.trial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.client.PrimaryProbe;
import dev.matriarch.multijvm.client.RoleWatch;
import dev.matriarch.multijvm.client.WriteHistory;
import dev.matriarch.multijvm.cluster.TestCluster;

/**
 * Writes to a cluster and watches its roles during a test, and checks the safety invariants at the
 * end.
 */
public final class Trial implements AutoCloseable {
  private final TestCluster cluster;
  private final WriteHistory writes;
  private final RoleWatch<Boolean> watch;

  private Trial(TestCluster cluster, WriteHistory writes, RoleWatch<Boolean> watch) {
    this.cluster = cluster;
    this.writes = writes;
    this.watch = watch;
  }

  /** Waits until the cluster is healthy, then starts writing and watching. */
  public static Trial on(TestCluster cluster) {
    var leader = cluster.awaitHealthy();
    var trial = new Trial(cluster, WriteHistory.of(cluster, leader), PrimaryProbe.watch(cluster));
    cluster.await("the first row", TestCluster.TIMEOUT, () -> !trial.writes.rows().isEmpty());
    return trial;
  }

  public WriteHistory writes() {
    return writes;
  }

  /** Waits for a row that is sent from now on. */
  public void awaitRow() {
    var since = System.nanoTime();
    cluster.await(
        "an acknowledged row",
        TestCluster.TIMEOUT,
        () -> writes.firstSince(cluster.nodes(), since).isPresent());
  }

  /**
   * Asserts that the cluster recovers, that no row is lost unexpectedly, and that there were never
   * two primaries.
   */
  public void verify() {
    var leader = cluster.awaitHealthy();
    close();
    assertThat(watch.having(true)).as("times that a node said to be primary").isNotEmpty();
    assertThat(watch.twoHaving(true)).as("two primaries at a time, by REST").isEmpty();
    assertThat(writes.twoWriters()).as("two primaries at a time, by SQL").isEmpty();
    assertThat(writes.unexplainedLosses(leader)).as("lost rows").isEmpty();
  }

  @Override
  public void close() {
    writes.close();
    watch.close();
  }
}
