package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Every driver on HAProxy's pooled port, and some on the direct and read ports. */
abstract class RecommendedRoute extends WithApplications {
  /** Less than the TCP timeouts, which end a session even if HAProxy's checks have not. */
  private static final Duration BEFORE_TCP = Duration.ofSeconds(10);

  /** With the time that the sessions take to end, more than PgBouncer's 15 s. */
  private static final Duration BEYOND_CONNECT_TIMEOUT = Duration.ofSeconds(9);

  protected final Application writing(String route, Driver driver) {
    return cluster.writing(name(route, driver), driver, "--route=" + route);
  }

  protected final Application reading(Driver driver) {
    return cluster.reading(name("read", driver), driver, "--route=read");
  }

  private List<Application> pooled() {
    return each(List.of(Driver.values()), it -> writing("pooled", it));
  }

  private void runAll() {
    var all = new ArrayList<>(pooled());
    all.addAll(each(List.of(Driver.NODE_POSTGRES, Driver.PGX), it -> writing("direct", it)));
    all.addAll(each(List.of(Driver.ASYNCPG, Driver.PGX), this::reading));
    run(all);
  }

  /** A read-only error is not a connection error, so a pool would keep that connection. */
  private List<Experience> through(String title, Runnable event) {
    var all = during(title, event);
    assertThat(all).flatMap(Experience::errors).noneMatch(it -> it.contains("read-only"));
    return all;
  }

  @Test
  void aSwitchoverAndARollingRestartCauseNoErrorOnThePooledPort() {
    runAll();
    var former = hosts.leader();

    assertNoError(on("pooled", through("switchover", this::switchOver)));
    assertThat(hosts.leader()).isNotEqualTo(former);

    var before = hosts.nodes().stream().map(JvmNode::guarded).toList();
    var restart =
        through(
            "rolling restart",
            () -> {
              former.operate("restart", "--rolling", "--force");
              cluster.awaitReady();
            });
    assertNoError(on("pooled", restart));
    assertThat(hosts.nodes()).map(JvmNode::guarded).doesNotContainAnyElementsOf(before);
  }

  @Test
  void aDrainedRebootOfTheLeaderCausesNoErrorOnThePooledPort() {
    var member = hosts.leader();
    run(pooled().stream().map(Application::withConnectionAge).toList());

    assertNoError(
        through(
            "drained reboot",
            () -> {
              switchOver();
              toRepair(() -> hosts.leader().operate("maintenance", member.name(), "off"));
              member.operate("maintenance", member.name(), "on", "--drain", "--timeout", "2min");
              member.stop(TestCluster.TIMEOUT);
              hosts.powerOff(member);
              cluster.powerOn(member);
              hosts.await("the agent", TestCluster.TIMEOUT, () -> hosts.isJoined(hosts.nodes()));
              repairAndAwait();
            }));
  }

  @Test
  void everyDriverResumesAfterTheDeathOfTheLeader() {
    var leader = firstAsLeader();
    runAll();

    assertSessionsEndedWithTheHost(through("dead leader", () -> powerOff(leader)));

    assertReturnCausesNoError("former leader");
  }

  @Test
  void aPgBouncerWithoutFileDescriptorsGetsNoClientsAndFollowsAFailoverAfterward() {
    var leader = hosts.leader();
    var exhausted = hosts.others(leader).getFirst();
    toRepair(cluster.poolers().denyDescriptors(exhausted));
    hosts.await(
        "HAProxy to avoid the PgBouncer of " + exhausted,
        TestCluster.TIMEOUT,
        () -> cluster.routes(RoutedCluster.POOLED_PORT, hosts.others(exhausted)));
    run(pooled());

    assertSessionsEndedWithTheHost(through("dead leader", () -> powerOff(leader)));

    assertReturnCausesNoError("former leader and the file descriptors");
  }

  @Test
  void everyDriverResumesAfterTheDeathOfAQuorumStandby() {
    survivesTheDeathOf(firstAsStandby(), "quorum standby");
  }

  protected final void survivesTheDeathOf(JvmNode standby, String role) {
    runAll();

    var all = through("dead " + role, () -> powerOff(standby));

    assertSessionsEndedWithTheHost(all);
    assertNoError(on("direct", all));
    assertThat(on("read", all)).allMatch(it -> it.pause().compareTo(BEFORE_TCP) < 0);
  }

  private static void assertSessionsEndedWithTheHost(List<Experience> all) {
    assertThat(on("pooled", all))
        .as("the host had sessions")
        .anyMatch(it -> !it.errors().isEmpty())
        .as("HAProxy's checks ended them")
        .allMatch(it -> it.pause().compareTo(BEFORE_TCP) < 0);
  }

  /**
   * The pool of pgx 4 does not check idle connections, so it can report one that the fault has
   * ended at any later time.
   */
  private void assertReturnCausesNoError(String role) {
    assertNoError(
        on("pooled", through("return of the " + role, this::repairAndAwait)).stream()
            .filter(it -> it.application().driver() != Driver.PGX4)
            .toList());
  }

  protected final void repairAndAwait() {
    repair();
    cluster.awaitReady();
  }

  @Test
  void everyDriverLeavesAStandbyThatIsCutOffFromTheMembers() {
    var standby = firstAsStandby();
    runAll();

    var all = through("cut-off standby", () -> cutOff(standby));

    assertThat(on("pooled", all)).anyMatch(it -> !it.errors().isEmpty());
    assertNoError(on("direct", all));
    assertThat(
            on("read", through("standby still cut off", () -> Await.pause(BEYOND_CONNECT_TIMEOUT))))
        .flatMap(Experience::servers)
        .doesNotContain(standby.place().host());
    assertReturnCausesNoError("standby");
  }

  private void cutOff(JvmNode standby) {
    var network = hosts.network();
    var own = hosts.number(standby);
    for (var member : hosts.others(standby)) {
      var other = hosts.number(member);
      network.cutWay(own, other);
      network.cutWay(other, own);
      toRepair(() -> {
        network.openWay(own, other);
        network.openWay(other, own);
      });
    }
  }

  @Test
  void noSessionEndsWhileAHostIsUnreachableForAMoment() {
    var standby = firstAsStandby();
    runAll();

    assertNoError(through("standby away for 1.5 s", () -> interrupt(List.of(standby), 1500)));

    var all = through("leader away for 1.5 s", () -> interrupt(List.of(hosts.leader()), 1500));
    assertNoError(on("pooled", all));
    assertNoError(on("read", all));
    assertNoError(keepingConnections(on("direct", all)));
  }

  /**
   * An unreachable host accepts no new connection. Django needs one for each request. The pool of
   * node-postgres closes spare connections after 10 s, and needs them again when queries wait.
   */
  private static List<Experience> keepingConnections(List<Experience> all) {
    var connecting = List.of(Driver.DJANGO, Driver.NODE_POSTGRES);
    return all.stream().filter(it -> !connecting.contains(it.application().driver())).toList();
  }

  @Test
  void noSessionEndsInAShortOutageOfTheNetwork() {
    runAll();

    var all = through("outage of 3 s", () -> interrupt(hosts.nodes(), 3000));

    assertNoError(keepingConnections(all));
  }

  private void interrupt(List<JvmNode> nodes, int milliseconds) {
    var reconnect = hosts.network().interrupt(nodes.stream().map(hosts::number).toList());
    Await.pause(Duration.ofMillis(milliseconds));
    reconnect.run();
  }

  @Test
  void noSessionEndsWhenAnAgentIsKilledAndRestarted() {
    var standby = firstAsStandby();
    runAll();

    for (var node : List.of(standby, hosts.leader())) {
      var role = node.equals(standby) ? "standby" : "leader";
      assertNoError(
          through(
              "restart of the %s's agent".formatted(role),
              () -> {
                node.killAgent();
                node.start();
                cluster.awaitReady();
              }));
    }
  }

  @Test
  void sessionsOutlastAReloadOfHaproxyAndStillEndWithTheirHost() {
    var standby = firstAsStandby();
    runAll();

    assertNoError(through("reload of HAProxy", cluster.router()::reload));

    var all = through("dead standby after a reload", () -> powerOff(standby));
    assertThat(on("pooled", all)).anyMatch(it -> !it.errors().isEmpty());
    assertNoError(on("direct", all));
  }
}
