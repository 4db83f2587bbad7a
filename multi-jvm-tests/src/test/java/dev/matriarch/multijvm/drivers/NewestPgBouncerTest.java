package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Also has the events in which PgBouncer's version plays no part. */
@Tag("drivers")
class NewestPgBouncerTest extends RecommendedRoute {
  @Override
  protected RoutedCluster createCluster() {
    return RoutedCluster.start("drivers-newest-pgbouncer", "newest");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync_standby", "replica"})
  void everyDriverResumesAfterTheDeathOfAStandbyInSynchronousMode(String role) {
    var leader = hosts.leader();
    toRepair(() -> setMode(leader, "quorum"));
    setMode(leader, "true");
    hosts.await(
        "a synchronous and an asynchronous standby",
        TestCluster.TIMEOUT,
        () ->
            hosts.withRole(leader, "sync_standby").size() == 1
                && hosts.withRole(leader, "replica").size() == 1);

    survivesTheDeathOf(hosts.withRole(leader, role).getFirst(), role);
  }

  private static void setMode(JvmNode leader, String mode) {
    leader.operate("edit-config", "--force", "-s", "synchronous_mode=" + mode);
  }
}
