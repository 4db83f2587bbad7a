package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.RecordChange;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stopping and starting the whole cluster, with its commands and by hand. */
class ClusterStopScenarioTest {

  @ParameterizedTest
  @CsvSource({"false, 0", "false, 1", "false, 2", "true, 0", "true, 1", "true, 2"})
  void stoppingAndStartingTheClusterTakesOnePromotionAndLosesNoWal(
      boolean synchronous, int resumedAt) {
    var cluster = new ScriptedCluster(synchronous);
    var world = cluster.world;
    if (synchronous) {
      new ScenarioVerbs(world).synchronise("2", "a b c");
    }
    world.hosts().forEach(ElectionHost::start);
    pass(world, 20);
    var leader = cluster.await(it -> it.postgres.isManagedPrimary());
    var timeline = leader.postgres.timeline();

    world.pauses.toggle(leader);
    pass(world, 2);
    leader.postgres.write(1_000);
    var end = leader.postgres.wal.orElseThrow().end();
    leader.postgres.stop(true);
    pass(world, 5);
    world.hosts().stream().filter(it -> it != leader).forEach(it -> it.postgres.stop(true));
    pass(world, 5);
    world.hosts().forEach(it -> it.crash(60_000_000));
    pass(
        world,
        synchronous ? 61 : 66); // without synchronous standbys, new agents do not vote for ttl
    assertThat(world.hosts()).allMatch(it -> it.on && !it.postgres.runs());

    world.pauses.toggle(world.hosts().get(resumedAt));
    var next = cluster.await(it -> it.postgres.isManagedPrimary());
    pass(world, 20);
    assertThat(next.disk.record().orElseThrow().history().getLast().fork().bytes())
        .isGreaterThanOrEqualTo(end);
    assertThat(world.hosts())
        .allMatch(it -> it.postgres.runs() && it.postgres.timeline() == timeline + 1);
  }

  @ParameterizedTest
  @CsvSource({
    "false, false, 0", "false, true, 0", "false, true, 2",
    "true, false, 0", "true, true, 0", "true, true, 2"
  })
  void aStoppedClusterStaysDownAndStartsWithItsLeader(
      boolean synchronous, boolean reboots, int startedAt) {
    var cluster = new ScriptedCluster(synchronous);
    var world = cluster.world;
    if (synchronous) {
      new ScenarioVerbs(world).synchronise("2", "a b c");
    }
    world.hosts().forEach(ElectionHost::start);
    pass(world, 20);
    // The first by name would also win a tie.
    var first = cluster.await(it -> it.postgres.isManagedPrimary());
    first.crash(20_000_000);
    pass(world, 40);
    var leader = cluster.await(it -> it.postgres.isManagedPrimary());
    assertThat(leader).isNotSameAs(first);
    leader.postgres.write(1_000);

    world.pauses.stopCluster(leader);
    pass(world, 10);
    var end = leader.postgres.wal.orElseThrow().end();
    assertThat(world.hosts())
        .allMatch(it -> !it.postgres.runs() && it.postgres.wal.orElseThrow().end() == end);
    if (reboots) {
      world.hosts().forEach(it -> it.crash(60_000_000));
    }
    pass(world, 90);
    assertThat(world.hosts()).allMatch(it -> it.on && !it.postgres.runs());

    world.pauses.toggle(reboots ? world.hosts().get(startedAt) : leader);
    assertThat(cluster.await(it -> it.postgres.isManagedPrimary())).isSameAs(leader);
    pass(world, 20);
    assertThat(leader.postgres.isManagedPrimary()).isTrue();
    assertThat(world.hosts()).allMatch(it -> it.postgres.runs());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberThatMissedAHandBackGetsNoVotes(boolean isMarked) {
    var cluster = new ScriptedCluster(false);
    var world = cluster.world;
    world.hosts().forEach(ElectionHost::start);
    pass(world, 20);
    var leader = cluster.await(it -> it.postgres.isManagedPrimary());
    var absent = cluster.await(it -> it != leader);
    world.pauses.stopCluster(leader);
    pass(world, 10);
    absent.crash(20_000_000);
    if (isMarked) {
      var record = leader.disk.record().orElseThrow();
      var config = Mode.HANDING_BACK.storedIn(record.config(), leader.id.value());
      leader.agent.ask(new RecordChange.Configure(config, record.ttlMs()));
    }
    pass(world, 5);
    leader.crash(600_000_000);
    pass(world, 60);

    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(absent.id));
    absent.agent.supervisor().switchOver(request, _ -> {});
    pass(world, 60);
    assertThat(absent.disk.record().orElseThrow().elected())
        .contains(isMarked ? leader.id : absent.id);
  }

  private static void pass(ElectionWorld world, long seconds) {
    world.time.runUntil(world.time.nowUs() + seconds * 1_000_000, world.referee::check);
  }
}
