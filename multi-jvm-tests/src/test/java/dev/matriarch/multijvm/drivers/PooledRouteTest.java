package dev.matriarch.multijvm.drivers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.SessionChecks.Check;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every driver on port 5002, with the newest PgBouncer and a database that is named for it. */
@Tag("drivers")
class PooledRouteTest extends WithApplications {
  private static final String POOLED = "pooled";

  @Override
  protected RoutedCluster createCluster() {
    return RoutedCluster.startPooled("drivers-pooled-route", "newest");
  }

  /** This is why the route is no default. It also shows that the checks can fail. */
  @Test
  void sessionsShareTheirState() throws Exception {
    var expected = EnumSet.allOf(Check.class);
    if (hosts
        .leader()
        .query("SELECT current_setting('server_version_num')::int >= 180000")
        .contains("t")) {
      // These servers report search_path, so PgBouncer restores it for each client.
      expected.remove(Check.SCHEMA);
    }

    assertThat(SessionChecks.failing(cluster, POOLED)).isEqualTo(expected);
  }

  @Test
  void plannedWorkAndShortDisturbancesCauseNoError() {
    run(writers(POOLED));
    var former = hosts.leader();

    assertNoError(during("switchover", this::switchOver));
    assertThat(hosts.leader()).isNotEqualTo(former);

    var before = hosts.nodes().stream().map(JvmNode::guarded).toList();
    assertNoError(
        during(
            "rolling restart",
            () -> {
              former.operate("restart", "--rolling", "--force");
              cluster.awaitReady();
            }));
    assertThat(hosts.nodes()).map(JvmNode::guarded).doesNotContainAnyElementsOf(before);

    assertNoError(during("restart of the leader's agent", () -> restartAgent(hosts.leader())));
    assertNoError(during("leader away for 1.5 s", () -> interrupt(List.of(hosts.leader()), 1500)));
  }

  /** A drain waits until the clients have left, so the manual asks for a limit on their age. */
  @Test
  void aDrainedRebootOfTheLeaderCausesNoError() {
    var member = hosts.leader();
    run(writers(POOLED).stream().map(Application::withConnectionAge).toList());

    assertNoError(
        during(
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
  void everyDriverResumesAfterTheDeathOfAStandby() {
    var standby = firstAsStandby();
    run(writers(POOLED));

    assertSessionsEndedWithTheHost(during("dead standby", () -> powerOff(standby)));
  }

  @Test
  void everyDriverLeavesAStandbyThatIsCutOffFromTheMembers() {
    var standby = firstAsStandby();
    run(writers(POOLED));

    assertThat(during("cut-off standby", () -> cutOff(standby)))
        .anyMatch(it -> !it.errors().isEmpty());
  }

  @Test
  void everyDriverResumesAfterTheDeathOfTheLeaderThoughAPgBouncerHasNoFileDescriptors() {
    var leader = hosts.leader();
    var exhausted = hosts.others(leader).getFirst();
    toRepair(cluster.poolers().denyDescriptors(exhausted));
    hosts.await(
        "HAProxy to avoid the PgBouncer of " + exhausted,
        TestCluster.TIMEOUT,
        () -> cluster.routes(RoutedCluster.POOLED_PORT, hosts.others(exhausted)));
    run(writers(POOLED));

    assertSessionsEndedWithTheHost(during("dead leader", () -> powerOff(leader)));

    stopApplications();
    run(writers(POOLED));
    assertNoError(during("return of the host and the file descriptors", this::repairAndAwait));
  }
}
