package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

  @Test
  void readsFallBackToThePrimaryAndReturnToTheStandbys() {
    var leader = hosts.leader();
    var serving = hosts.others(leader).getFirst();
    var resting = hosts.others(leader).getLast();
    toRepair(() -> leader.operate("maintenance", resting.name(), "off"));
    leader.operate("maintenance", resting.name(), "on");
    awaitReadsOn(serving);
    // Together with the readers, the pools of earlier tests would exceed max_connections.
    cluster.emptyPools();
    run(each(List.of(Driver.values()), this::reading));
    assertThat(servers(during("one standby", () -> {}))).containsOnly(serving.place().host());

    during("no standby", () -> powerOff(serving));
    assertThat(servers(during("fallback", () -> {}))).containsOnly(leader.place().host());

    assertNoError(during("return of the standbys", this::repairAndAwait));
    // Open sessions stay on the primary, and Django has none. It gets the standby with the fewest.
    assertThat(servers(on("read-django", during("two standbys", () -> {}))))
        .isNotEmpty()
        .isSubsetOf(serving.place().host(), resting.place().host());
  }

  private void awaitReadsOn(JvmNode node) {
    hosts.await(
        "HAProxy to send reads only to " + node,
        TestCluster.TIMEOUT,
        () -> cluster.routes(RoutedCluster.READ_PORT, List.of(node)));
  }

  private static List<String> servers(List<Experience> all) {
    return all.stream().flatMap(it -> it.servers().stream()).toList();
  }

  private static void setMode(JvmNode leader, String mode) {
    leader.operate("edit-config", "--force", "-s", "synchronous_mode=" + mode);
  }
}
