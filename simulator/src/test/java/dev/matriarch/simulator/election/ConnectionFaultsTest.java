package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.status.server.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that run, but fail logins, cannot be reached, or receive no WAL. */
@Tag("simulation")
class ConnectionFaultsTest {

  private final ScriptedCluster cluster = new ScriptedCluster(true);
  private final ElectionWorld world = cluster.world;

  @ParameterizedTest
  @ValueSource(strings = {"quorum", "on", "quorum strict"})
  void anUnreachablePrimaryHandsOverAllOfItsCommits(String mode) {
    var first = start(mode);
    first.postgres.faults.portBlocked = true;
    pass(7);
    first.postgres.write(16 << 20);

    var second = cluster.await(it -> it != first && it.postgres.isManagedPrimary());
    assertThat(world.commits.count()).isPositive();
    assertThat(world.commits.lackedBy(second)).isEmpty();
    pass(10);
    assertLeftAlone(70);
    assertThat(Recovery.follows(first, second)).isTrue();
    assertThat(service(first)).isEqualTo(Service.FAILING);
    assertThat(codes(first)).containsExactly("standby_unreachable");

    first.postgres.faults.portBlocked = false;
    assertHealthy();
  }

  @Test
  void inAsynchronousModeAnUnreachablePrimaryStaysAndTheRefusalGivesAdvice() {
    var leader = start("off");
    leader.postgres.faults.portBlocked = true;
    assertLeftAlone(40);
    assertThat(service(leader)).isEqualTo(Service.FAILING);
    assertThat(codes(leader)).containsExactly("primary_unreachable");
    assertThat(failOver(leader).text()).contains("cannot connect", "stop the leader's agent");
  }

  @Test
  void inStrictModeApplicationsDoNotKeepAPrimaryOnWhichTheyCannotCommit() {
    var first = start("quorum strict");
    first.postgres.faults.portBlocked = true;
    first.postgres.faults.clientsGetThrough = true;

    var second = cluster.await(it -> it != first && it.postgres.isManagedPrimary());
    assertThat(world.commits.lackedBy(second)).isEmpty();
  }

  @Test
  void aPrimaryThatApplicationsStillReachIsMovedOnlyByAnOperator() {
    var leader = start("quorum");
    leader.postgres.faults.portBlocked = true;
    leader.postgres.faults.clientsGetThrough = true;
    assertLeftAlone(40);
    assertThat(service(leader)).isEqualTo(Service.AS_OBSERVED);
    assertThat(codes(leader)).containsExactly("primary_unreachable");

    assertThat(failOver(leader).result()).isEqualTo(OperatorAnswer.Result.DONE);
    assertThat(world.commits.lackedBy(primary())).isEmpty();
  }

  @Test
  void theLeaderStaysIfTheStandbysAreAtFaultOrAsUnreachable() {
    var leader = start("quorum");
    cluster.others(leader).forEach(it -> it.postgres.faults.cannotConnect = true);
    assertLeftAlone(40);
    assertThat(service(leader)).isEqualTo(Service.AS_OBSERVED);

    world.hosts().forEach(it -> it.postgres.faults.cannotConnect = false);
    world.hosts().forEach(it -> it.postgres.faults.portBlocked = true);
    assertLeftAlone(40);
  }

  @ParameterizedTest
  @ValueSource(strings = {"off", "quorum", "on"})
  void anUnreachableStandbyIsPromotedOnlyIfNoOtherCanBe(String mode) {
    var leader = start(mode);
    var unreachable = standby();
    var other = cluster.others(leader, unreachable).getFirst();
    unreachable.tag("failover_priority", 2);
    unreachable.postgres.faults.portBlocked = true;
    cluster.await(_ -> codes(unreachable).contains("standby_unreachable"));
    pass(2);
    leader.crash(20_000_000);
    assertThat(primary()).isSameAs(other);

    cluster.await(_ -> Recovery.follows(leader, other));
    leader.tag("nofailover", true);
    pass(20);
    other.crash(600_000_000);
    assertThat(primary()).isSameAs(unreachable);
  }

  @Test
  void aStandbyStaysUnreachableWhenTheOnlyReachableServerStops() {
    var leader = start("quorum");
    var standbys = cluster.others(leader);
    standbys.forEach(it -> it.postgres.faults.portBlocked = true);
    standbys.forEach(it -> cluster.await(_ -> codes(it).contains("standby_unreachable")));

    leader.agent.ask(world.change(true, world.setup.ttlMs()));
    pass(2);
    leader.postgres.stop(true);
    pass(20);
    assertThat(standbys).allMatch(it -> codes(it).contains("standby_unreachable"));

    standbys.forEach(it -> it.postgres.faults.portBlocked = false);
    pass(20);
    assertThat(standbys).noneMatch(it -> codes(it).contains("standby_unreachable"));
  }

  @Test
  void nothingIsRepairedInAPause() {
    var leader = start("quorum");
    leader.agent.ask(world.change(true, world.setup.ttlMs()));
    leader.postgres.faults.portBlocked = true;
    fail(standby(), LoginFault.BROKEN);
    assertLeftAlone(40);

    leader.postgres.stop(true);
    pass(2);
    assertThat(service(leader)).isEqualTo(Service.FAILING);
  }

  @Test
  void aStandbyThatFailsLoginsIsRestartedOnceItWouldStart() {
    start("quorum");
    var standby = standby();
    standby.postgres.faults.cannotStart = true;
    fail(standby, LoginFault.BROKEN);
    assertLeftAlone(25);
    assertThat(service(standby)).isEqualTo(Service.FAILING);
    assertThat(codes(standby)).containsExactly("logins_failing", "operation_failed");

    standby.postgres.faults.cannotStart = false;
    cluster.await(_ -> standby.postgres.faults.logins.isEmpty());
    assertHealthy();
  }

  @Test
  void aPrimaryThatLacksASessionLibraryStepsDown() {
    var first = start("quorum");
    fail(first, LoginFault.MISSING_LIBRARY);
    pass(20);
    assertThat(primary()).isNotSameAs(first);
  }

  @Test
  void aClusterThatFailsAllLoginsRecovers() {
    start("quorum");
    world.hosts().forEach(it -> fail(it, LoginFault.BROKEN));
    pass(20);
    assertHealthy();
  }

  @Test
  void aPrimaryWithoutAHealthySuccessorIsRestartedEverMoreRarely() {
    var leader = start("off");
    cluster.others(leader).forEach(it -> fail(it, LoginFault.MISSING_LIBRARY));
    for (var quiet : List.of(5, 50, 110)) {
      fail(leader, LoginFault.BROKEN);
      assertLeftAlone(quiet);
      cluster.await(_ -> leader.postgres.faults.logins.isEmpty());
      assertThat(primary()).isSameAs(leader);
    }
  }

  @Test
  void damageThatOutlastsARestartIsClonedAway() {
    start("quorum");
    var standby = standby();
    fail(standby, LoginFault.DAMAGED);
    pass(60);
    assertThat(codes(standby)).contains("logins_failing");
    cluster.await(_ -> standby.postgres.faults.logins.isEmpty());
    assertHealthy();
  }

  @ParameterizedTest
  @EnumSource(names = {"REFUSED", "OVERLOADED"})
  void aRefusalIsOnlyReported(LoginFault fault) {
    var leader = start("off");
    for (var host : world.hosts()) {
      fail(host, fault);
      host.postgres.faults.sessionLost = true;
    }
    assertLeftAlone(310);
    assertThat(codes(leader))
        .containsExactly(fault == LoginFault.REFUSED ? "login_refused" : "overloaded");
    assertThat(service(leader)).isEqualTo(Service.RUNNING);
    assertThat(service(standby())).isEqualTo(Service.STREAMING);
  }

  @Test
  void aStarvedStandbyReconnectsOrRestartsButASlowOneIsLeftAlone() {
    var standbys = cluster.others(start("off"));
    var faults = standbys.getFirst().postgres.faults;
    standbys.getLast().stalled = true;
    faults.receiverHangs = true;
    assertLeftAlone(40);
    assertThat(faults.receiverHangs).isFalse();

    faults.receiverMissing = true;
    assertLeftAlone(110);
    cluster.await(_ -> !faults.receiverMissing);
  }

  @ParameterizedTest
  @ValueSource(strings = {"quorum", "on"})
  void commitsStopWaitingForStandbysThatKeepReconnectingAndConfirmNothing(String mode) {
    var leader = start(mode);
    var standbys = cluster.others(leader);
    standbys.forEach(it -> it.stalled = true);
    pass(1);
    var acknowledged = world.commits.count();

    for (var second = 0; second < 20; second++) {
      standbys.forEach(it -> it.postgres.faults.cannotConnect = true);
      standbys.forEach(it -> it.postgres.replication.disconnect());
      cluster.pass(400_000);
      standbys.forEach(it -> it.postgres.faults.cannotConnect = false);
      cluster.pass(600_000);
    }

    assertThat(world.commits.count()).isGreaterThan(acknowledged);
    standbys.forEach(it -> it.stalled = false);
    assertHealthy();
    assertThat(leader.agent.supervisor().node().syncSet().orElseThrow().copies()).isEqualTo(2);
  }

  @Test
  void aStandbyWhoseLoginsFailInChangingWaysFailsItsHealthCheck() {
    start("off");
    var standby = standby();

    for (var second = 0; second < 9; second++) {
      fail(standby, second % 2 == 0 ? LoginFault.DISK_FULL : LoginFault.BROKEN);
      pass(1);
    }

    assertThat(service(standby)).isEqualTo(Service.FAILING);
  }

  @Test
  void aStandbyIsRestartedForHigherLimitsOnlyIfItWouldStart() {
    var _ = start("quorum");
    var faults = standby().postgres.faults;
    faults.cannotStart = true;
    faults.needsHigherLimits = true;
    assertLeftAlone(10);
    faults.cannotStart = false;
    cluster.await(_ -> !faults.needsHigherLimits);
    assertHealthy();
  }

  @Test
  void aRestartThatAStandbyNeededLapsesWithItsPromotion() {
    var leader = start("quorum");
    var standby = standby();
    standby.postgres.faults.cannotStart = true;
    standby.agent.supervisor().later(0, now -> new NodeInput.RestartNeeded(now, "test"));
    assertLeftAlone(2);
    assertThat(failOver(leader).result()).isEqualTo(OperatorAnswer.Result.DONE);
    standby.postgres.faults.cannotStart = false;
    assertHealthy();
    assertLeftAlone(40);

    leader.agent.supervisor().later(0, now -> new NodeInput.RestartNeeded(now, "test"));
    assertThat(cluster.await(it -> !it.postgres.runs())).isSameAs(leader);
  }

  @Test
  void aStandbyThatKeepsExitingIsStartedEverMoreRarely() {
    start("off");
    var standby = standby();
    var starts = 0;
    for (var second = 0; second < 60; second++) {
      starts += standby.postgres.runs() ? 1 : 0;
      standby.postgres.died();
      pass(1);
    }
    assertThat(starts).isBetween(8, 13);
  }

  @Test
  void aRewindWaitsUntilItsSourceHasStayedUp() {
    var former = start("off");
    former.postgres.write(1_000);
    former.crash(20_000_000);
    var leader = primary();
    for (var crashes = 0; crashes < 8; crashes++) {
      leader.postgres.faults.slow = true;
      pass(2);
      leader.postgres.faults.slow = false;
      pass(2);
    }
    assertThat(former.on).isTrue();
    assertThat(former.postgres.timeline()).isLessThan(leader.postgres.timeline());
    assertHealthy();
  }

  @Test
  void aReloadDoesNotInterruptTheHealthOfAStandby() {
    start("off");
    var standby = standby();
    var supervisor = standby.agent.supervisor();
    supervisor.later(0, now -> new NodeInput.TaskAsked(now, NodeTask.CONFIGURE));
    var unobserved = new ArrayList<Service>();
    world.time.runUntil(
        world.time.nowUs() + 1_000_000,
        () -> {
          if (supervisor.node().postgres().status().isEmpty()) {
            unobserved.add(service(standby));
          }
        });
    assertThat(unobserved).containsOnly(Service.STREAMING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReceiverThatStaysWithTheFormerLeaderIsEnded(boolean byNewAgent) {
    var first = start("off");
    var other = cluster.others(first).getLast();
    other.postgres.faults.keepsReceiver = true;
    other.postgres.faults.receiverHangs = true;
    other.tag("nofailover", true);
    pass(2);
    first.crash(600_000_000);
    var second = cluster.await(it -> it != first && it.postgres.isManagedPrimary());
    cluster.await(_ -> other.postgres.replication.setting().servers().contains(second.address));
    assertThat(other.postgres.replication.follows(first)).isTrue();
    if (byNewAgent) {
      other.restartAgent(100_000);
    }
    assertLeftAlone(8);
    assertThat(Recovery.follows(other, second)).isTrue();
  }

  @Test
  void aReloadThatIsIgnoredIsRepeated() {
    var leader = start("off");
    var supervisor = leader.agent.supervisor();
    leader.postgres.faults.ignoresReloads = true;
    supervisor.later(0, now -> new NodeInput.TaskAsked(now, NodeTask.CONFIGURE));
    pass(1);
    var wanted = supervisor.node().tasks().files().revision();
    assertThat(leader.postgres.loadedRevision).isNotEqualTo(wanted);
    leader.postgres.faults.ignoresReloads = false;
    assertLeftAlone(5);
    assertThat(leader.postgres.loadedRevision).isEqualTo(wanted);
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("sim.connectionSeeds", 6));
  }

  /** The referee checks all the while that no acknowledged commit is lost. */
  @ParameterizedTest
  @MethodSource("seeds")
  void afterRandomFaultsDuringAHandoverTheClusterRecovers(int seed) {
    var random = new SplittableRandom(seed);
    var leader = start(List.of("quorum", "on", "quorum strict").get(seed % 3));
    leader.postgres.faults.portBlocked = true;
    cluster.await(_ -> leader.postgres.stopping || !leader.postgres.runs());
    for (var round = 0; round < 6; round++) {
      cluster.pass(random.nextLong(round < 2 ? 600_000 : 15_000_000));
      var host = world.hosts().get(random.nextInt(3));
      var faults = host.postgres.faults;
      faults.keepsReceiver = round % 2 == 0;
      switch (random.nextInt(6)) {
        case 0 -> host.crash(random.nextLong(10_000_000));
        case 1 -> host.restartAgent(random.nextLong(3_000_000));
        case 2 -> host.postgres.died();
        case 3 -> faults.portBlocked = !faults.portBlocked;
        case 4 -> faults.cannotConnect = !faults.cannotConnect;
        default -> fail(host, LoginFault.BROKEN);
      }
    }
    for (var host : world.hosts()) {
      host.postgres.faults.portBlocked = false;
      host.postgres.faults.cannotConnect = false;
      host.postgres.faults.logins = Optional.empty();
    }
    assertHealthy();
    assertThat(world.commits.lackedBy(primary())).isEmpty();
    assertLeftAlone(15);
  }

  private ElectionHost start(String mode) {
    world.testsConnections = true;
    cluster.perform("policy " + mode);
    world.hosts().forEach(ElectionHost::start);
    pass(10);
    cluster.perform("policy " + mode);
    pass(5);
    var leader = primary();
    assertThat(leader.agent.supervisor().node().isSynchronous()).isEqualTo(!mode.equals("off"));
    return leader;
  }

  private ElectionHost primary() {
    return cluster.await(it -> it.postgres.isManagedPrimary());
  }

  private ElectionHost standby() {
    return cluster.others(primary()).getFirst();
  }

  private OperatorAnswer failOver(ElectionHost leader) {
    var answers = new ArrayList<OperatorAnswer>();
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(standby().id));
    leader.agent.supervisor().switchOver(request, answers::add);
    cluster.await(_ -> !answers.isEmpty());
    return answers.getFirst();
  }

  private static void fail(ElectionHost host, LoginFault fault) {
    host.postgres.faults.logins = Optional.of(fault);
  }

  private static Service service(ElectionHost host) {
    return LoginRules.service(host.agent.supervisor().node(), host.now());
  }

  private static List<String> codes(ElectionHost host) {
    return host.agent.supervisor().view().self().conditions().orElse(List.of()).stream()
        .map(Condition::code)
        .toList();
  }

  private void pass(int seconds) {
    cluster.pass(seconds * 1_000_000L);
  }

  private void assertLeftAlone(int seconds) {
    var runs = world.hosts().stream().map(it -> it.postgres.run()).toList();
    pass(seconds);
    assertThat(world.hosts()).map(it -> it.postgres.run()).as("starts and stops").isEqualTo(runs);
  }

  private void assertHealthy() {
    pass(11);
    new Recovery(world).awaitHealthy("the repair");
    assertThat(world.hosts()).flatMap(ConnectionFaultsTest::codes).isEmpty();
    assertThat(world.hosts()).map(ConnectionFaultsTest::service).doesNotContain(Service.FAILING);
  }
}
