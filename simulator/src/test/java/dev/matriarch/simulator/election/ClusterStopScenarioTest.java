package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Stopping and starting the whole cluster, with its commands and by hand. */
class ClusterStopScenarioTest {

  @ParameterizedTest
  @CsvSource({"false, 0", "false, 1", "false, 2", "true, 0", "true, 1", "true, 2"})
  void itTakesOnePromotionAndLosesNoWal(boolean synchronous, int resumedAt) {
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

  private static void pass(ElectionWorld world, long seconds) {
    world.time.runUntil(world.time.nowUs() + seconds * 1_000_000, world.referee::check);
  }
}
