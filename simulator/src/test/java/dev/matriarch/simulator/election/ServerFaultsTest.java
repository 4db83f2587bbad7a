package dev.matriarch.simulator.election;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.simulator.world.Postgres;
import dev.matriarch.simulator.world.ServerFaults.Disk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Full and hung disks, slow servers, and shutdowns that the agent did not request. */
@Tag("simulation")
class ServerFaultsTest {
  private static final Duration COMMIT_TIMEOUT = ofSeconds(10);
  private static final Map<String, Object> STAY = Map.of("on_disk_full", "stay");

  private ScriptedCluster cluster = new ScriptedCluster(false);

  /** The delays cover one cycle of a failing start and the wait before the next. */
  @Test
  void aLeaderThatStaysOnAFullDiskServesSoonAfterSpaceIsFreed() {
    var leader = start(true, STAY);
    var timeline = leader.postgres.timeline();
    for (var millis = 20_000; millis < 24_500; millis += 100) {
      leader.postgres.faults.disk = Disk.FULL;
      run(Duration.ofMillis(millis));
      leader.postgres.faults.disk = Disk.HEALTHY;
      assertThat(timeUntil(leader.postgres::isManagedPrimary)).isLessThan(ofSeconds(4));
      assertThat(leader.postgres.timeline()).as("space after %d ms", millis).isEqualTo(timeline);
      run(ofSeconds(61));
    }
  }

  @Test
  void aLeaderWhoseServerIsInASmartShutdownStepsDown() {
    var leader = start(false, Map.of());
    leader.postgres.faults.smartShutdown = true;
    assertThat(timeUntil(() -> leader.lease().isEmpty()))
        .isBetween(COMMIT_TIMEOUT, COMMIT_TIMEOUT.plusSeconds(3));
    assertThat(leader.postgres.runs()).isFalse();
  }

  @Test
  void aLeaderWhoseSwitchoverWaitsForASubscriberRemainsACandidate() {
    var leader = start(true, Map.of());
    leader.postgres.faults.drainUs = 5_000_000;
    switchOver(leader);
    assertThat(timeUntil(() -> leader.lease().isEmpty())).isGreaterThan(ofSeconds(5));
    assertThat(leader.agent.supervisor().node().eligibility().isBackingOff(leader.now())).isFalse();
  }

  @Test
  void aNewLeaderWithAFullDiskStepsDownAlthoughNoStandbyHasStreamedFromIt() {
    var first = start(true, Map.of("disk_full_leads_at_least", ofSeconds(10)));
    first.postgres.died();
    var second = cluster.await(it -> it != first && it.postgres.phase == Postgres.Phase.PRIMARY);
    second.postgres.faults.disk = Disk.FULL;
    second.postgres.died();
    assertThat(timeUntil(() -> second.lease().isEmpty())).isBetween(ofSeconds(9), ofSeconds(12));
  }

  /** The delays cover one cycle of a failing start and the wait before the next. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aManualFailoverReplacesALeaderThatStaysOnAFullDisk(boolean synchronous) {
    for (var millis = 20_000; millis < 24_500; millis += 300) {
      var leader = start(synchronous, STAY);
      var candidate = cluster.await(it -> it != leader && it.postgres.runs());
      leader.postgres.faults.disk = Disk.FULL;
      leader.postgres.died();
      run(Duration.ofMillis(millis));

      assertThat(failOver(leader, new NodeId("nobody"))).contains("nobody cannot take over");
      assertThat(failOver(leader, candidate.id)).as("after %d ms", millis).startsWith("Success");
      assertThat(candidate.postgres.isManagedPrimary()).isTrue();
    }
  }

  /** After a few failed starts, the leader releases the lease by itself. */
  @Test
  void aManualFailoverDoesNotWaitForThePrimaryStartTimeout() {
    for (var millis = 1_000; ; millis += 300) {
      var leader = start(false, Map.of("commit_timeout", Duration.ZERO));
      var candidate = cluster.await(it -> it != leader && it.postgres.runs());
      leader.postgres.faults.disk = Disk.FULL;
      leader.postgres.died();
      run(Duration.ofMillis(millis));
      if (leader.lease().isEmpty()) {
        assertThat(millis).isGreaterThan(1_600);
        return;
      }

      assertThat(failOver(leader, candidate.id)).as("after %d ms", millis).startsWith("Success");
      assertThat(candidate.postgres.isManagedPrimary()).isTrue();
    }
  }

  private String failOver(ElectionHost leader, NodeId candidate) {
    var answers = new ArrayList<OperatorAnswer>();
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(candidate));
    leader.agent.supervisor().switchOver(request, answers::add);
    cluster.await(_ -> !answers.isEmpty());
    return answers.getFirst().text();
  }

  @Test
  void aLeaderDoesNotWaitForKilledProcessesOnAHungDisk() {
    var leader = start(false, Map.of());
    leader.postgres.faults.disk = Disk.HUNG;
    assertThat(timeUntil(() -> leader.lease().isEmpty())).isLessThan(COMMIT_TIMEOUT.plusSeconds(3));
    assertThat(leader.postgres.runs()).isFalse();
  }

  @Test
  void aFormerLeaderKeepsItsDataWhileItsDiskIsFull() {
    var former = start(false, Map.of());
    former.postgres.write(1_000);
    former.postgres.faults.disk = Disk.FULL;
    former.postgres.died();
    var leader = cluster.await(it -> it != former && it.postgres.isManagedPrimary());
    var data = former.postgres.wal;
    BooleanSupplier isIdle = () -> former.agent.supervisor().node().work().isIdle();
    run(ofSeconds(10));
    for (var attempts = 0; attempts < 12; attempts++) {
      cluster.await(_ -> !isIdle.getAsBoolean());
      cluster.await(_ -> isIdle.getAsBoolean());
      assertThat(timeUntil(() -> !isIdle.getAsBoolean()))
          .as("retry delay")
          .isGreaterThan(Duration.ofMillis(1_900));
    }
    assertThat(former.postgres.wal).isEqualTo(data);
    former.postgres.faults.disk = Disk.HEALTHY;
    assertThat(timeUntil(() -> Recovery.follows(former, leader))).isLessThan(ofSeconds(10));
  }

  static IntStream seeds() {
    return IntStream.range(0, 60);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void afterRandomFaultsTheClusterRecoversAndIsLeftAlone(int seed) {
    var random = new SplittableRandom(seed);
    start(random.nextBoolean(), random.nextBoolean() ? STAY : Map.of());
    var hosts = cluster.world.hosts();
    for (var round = 0; round < 5; round++) {
      var host = cluster.await(it -> it.lease().isPresent());
      var faults = host.postgres.faults;
      for (var left = random.nextInt(6); left > 0; left--) {
        switch (random.nextInt(8)) {
          case 0 -> host.postgres.died();
          case 1 -> faults.disk = Disk.FULL;
          case 2 -> faults.disk = Disk.HUNG;
          case 3, 4 -> faults.disk = Disk.HEALTHY;
          case 5 -> faults.smartShutdown = host.postgres.runs();
          case 6 -> faults.slow = !faults.slow;
          default -> switchOver(host);
        }
        run(Duration.ofMillis(random.nextInt(15_000)));
      }
      faults.disk = Disk.HEALTHY;
      faults.slow = false;
      var healedUs = cluster.world.time.nowUs();
      cluster.await(_ -> !faults.smartShutdown);
      // A switchover or a stop may still be under way.
      run(ofSeconds(3));
      new Recovery(cluster.world).awaitHealthy("the faults");
      assertThat(cluster.world.time.nowUs() - healedUs).isLessThan(30_000_000);
      var runs = hosts.stream().map(it -> it.postgres.run()).toList();
      run(COMMIT_TIMEOUT.plusSeconds(2));
      assertThat(hosts).map(it -> it.postgres.run()).as("starts and stops").isEqualTo(runs);
      assertThat(hosts).allMatch(it -> it.agent.supervisor().node().work().isIdle());
    }
  }

  /** Starts a cluster with these dynamic settings, and returns its leader. */
  private ElectionHost start(boolean synchronous, Map<String, Object> settings) {
    cluster = new ScriptedCluster(synchronous);
    var world = cluster.world;
    if (synchronous) {
      new ScenarioVerbs(world).synchronise("2", "a b c");
    }
    world.hosts().forEach(ElectionHost::start);
    new Recovery(world).awaitHealthy("the start");
    var leader = cluster.await(it -> it.lease().isPresent());
    var config = new TreeMap<>(world.change(false, world.setup.ttlMs()).config());
    config.putAll(settings);
    leader.agent.ask(new RecordChange.Configure(config, world.setup.ttlMs()));
    run(ofSeconds(10));
    assertThat(leader.agent.supervisor().node().isSynchronous()).isEqualTo(synchronous);
    return leader;
  }

  private void switchOver(ElectionHost from) {
    var to = cluster.await(it -> it != from);
    new ScenarioVerbs(cluster.world).perform("switch over %s to %s".formatted(from.id, to.id));
  }

  private void run(Duration time) {
    var world = cluster.world;
    world.time.runUntil(world.time.nowUs() + time.toMillis() * 1_000, world.referee::check);
  }

  private Duration timeUntil(BooleanSupplier condition) {
    var sinceUs = cluster.world.time.nowUs();
    cluster.await(_ -> condition.getAsBoolean());
    return Duration.ofMillis((cluster.world.time.nowUs() - sinceUs) / 1_000);
  }
}
