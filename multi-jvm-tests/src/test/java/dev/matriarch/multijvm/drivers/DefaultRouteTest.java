package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.TestCluster;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What {@code init} gives without options: every driver on port 5000, and readers on port 5003. */
@Tag("drivers")
class DefaultRouteTest extends WithApplications {
  private static final String DIRECT = "direct";
  private static final String READ = "read";

  @Override
  protected RoutedCluster createCluster() {
    return RoutedCluster.start("drivers-default-route");
  }

  private List<Application> readers(Driver... drivers) {
    return each(List.of(drivers), it -> cluster.reading(name(READ, it), it, "--route=read"));
  }

  private void runAll() {
    run(
        Stream.concat(writers(DIRECT).stream(), readers(Driver.ASYNCPG, Driver.PGX).stream())
            .toList());
  }

  @Test
  void eachSessionKeepsItsOwnState() throws Exception {
    assertThat(SessionChecks.failing(cluster, DIRECT)).isEmpty();
  }

  @Test
  void realApplicationsAreInstalledAndKeepWorkingThroughASwitchoverAndAFailover() {
    try (var gitea = WebApplication.gitea(cluster);
        var miniflux = WebApplication.miniflux(cluster)) {
      var both = List.of(gitea, miniflux);

      WebApplication.useDuring(both, this::switchOver);
      WebApplication.useDuring(both, () -> powerOff(hosts.leader()));

      assertThat(both).allSatisfy(it -> assertThat(it.listed()).containsAll(it.created()));
    }
  }

  @Test
  void theDeathOfAStandbyCausesNoErrorForWriters() {
    var standby = firstAsStandby();
    runAll();

    var all = during("dead standby", () -> powerOff(standby));

    assertNoError(on(DIRECT, all));
    assertSessionsEndedWithTheHost(on(READ, all));
    assertNoError(on(DIRECT, during("return of the standby", this::repairAndAwait)));
  }

  @Test
  void aRestartOfAnAgentCausesNoError() {
    var standby = firstAsStandby();
    runAll();

    assertNoError(during("restart of the leader's agent", () -> restartAgent(hosts.leader())));
    assertNoError(during("restart of a standby's agent", () -> restartAgent(standby)));
  }

  @Test
  void aSwitchoverCostsEachOpenConnectionOneErrorAndRefusesNone() {
    var former = hosts.leader();
    run(writers(DIRECT));

    assertThat(during("switchover", this::switchOver)).allMatch(Experience::onlyLostItsConnections);
    assertThat(hosts.leader()).isNotEqualTo(former);
  }

  @Test
  void everyDriverWritesAgainAfterTheDeathOfTheLeaderAlsoAfterAMemberChange() {
    var first = firstAsLeader();
    run(writers(DIRECT));

    assertSessionsEndedWithTheHost(during("dead leader", () -> hosts.powerOff(first)));

    during(
        "member change",
        () -> {
          cluster.replace(first);
          cluster.awaitReady();
        });
    assertSessionsEndedWithTheHost(
        during("dead leader after a member change", () -> powerOff(hosts.leader())));
  }

  @Test
  void aShortOutageCausesNoError() {
    var standby = firstAsStandby();
    runAll();

    assertNoError(during("standby away for 1.5 s", () -> interrupt(List.of(standby), 1500)));
    assertNoError(during("leader away for 1.5 s", () -> interrupt(List.of(hosts.leader()), 1500)));
    assertNoError(during("outage of 3 s", () -> interrupt(hosts.nodes(), 3000)));
  }

  @Test
  void readersLeaveAStandbyThatIsCutOffFromTheMembers() {
    var standby = firstAsStandby();
    runAll();
    var sessions =
        "SELECT count(*) FROM pg_stat_activity WHERE usename = '%s'".formatted(RoutedCluster.ROLE);
    assertThat(standby.query(sessions)).doesNotContain("0");

    var all =
        during(
            "cut-off standby",
            () -> {
              cutOff(standby);
              hosts.await(
                  "the sessions on %s to end".formatted(standby),
                  TestCluster.TIMEOUT,
                  () -> standby.query(sessions).contains("0"));
            });

    assertNoError(on(DIRECT, all));
    assertThat(servers(during("standby still cut off", () -> {})))
        .isNotEmpty()
        .doesNotContain(standby.place().host());
  }

  @Test
  void readsFallBackToThePrimaryAndReturnToTheStandbys() {
    var leader = hosts.leader();
    var serving = hosts.others(leader).getFirst();
    var resting = hosts.others(leader).getLast();
    toRepair(() -> leader.operate("maintenance", resting.name(), "off"));
    leader.operate("maintenance", resting.name(), "on");
    hosts.await(
        "HAProxy to send reads only to " + serving,
        TestCluster.TIMEOUT,
        () -> cluster.routes(RoutedCluster.READ_PORT, List.of(serving)));
    run(readers(Driver.values()));
    assertThat(servers(during("one standby", () -> {}))).containsOnly(serving.place().host());

    // The primary accepts 20 sessions from this port, and the pools of all drivers have more.
    stopApplications();
    run(readers(Driver.DJANGO, Driver.PSYCOPG, Driver.PGX));
    during("no standby", () -> powerOff(serving));
    assertThat(servers(during("fallback", () -> {}))).containsOnly(leader.place().host());

    assertNoError(during("return of the standbys", this::repairAndAwait));
    // Open sessions stay on the primary, and Django has none. It gets the standby with the fewest.
    assertThat(servers(on("read-django", during("two standbys", () -> {}))))
        .isNotEmpty()
        .isSubsetOf(serving.place().host(), resting.place().host());
  }

  private static List<String> servers(List<Experience> all) {
    return all.stream().flatMap(it -> it.servers().stream()).toList();
  }
}
