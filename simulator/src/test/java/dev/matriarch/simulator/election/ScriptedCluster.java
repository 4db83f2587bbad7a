package dev.matriarch.simulator.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.stage.Layout;
import dev.matriarch.simulator.stage.Setup;
import dev.matriarch.simulator.stage.Stage;
import dev.matriarch.simulator.stage.Surroundings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Three members without random faults, for scenarios that a scenario file cannot express. */
final class ScriptedCluster {
  private static final long WITHIN_US = 60_000_000;

  final ElectionWorld world;

  ScriptedCluster(boolean synchronous) {
    this(synchronous, Mutation.NONE);
  }

  ScriptedCluster(boolean synchronous, Mutation mutation) {
    var members = Stream.of("a", "b", "c").map(NodeId::new).toList();
    var dice = new LoadedDice(Map.of(members.getFirst(), 0.25, members.getLast(), 0.75));
    var setup =
        new Setup(
            3,
            ElectionTiming.FAST,
            5_000,
            10_000,
            200_000,
            0,
            0,
            0,
            Long.MAX_VALUE,
            0,
            1 << 20,
            synchronous,
            false,
            0,
            false);
    var stage =
        new Stage(dice, setup, Surroundings.PLAIN, Layout.flat(), members, Optional.empty());
    world = new ElectionWorld(stage, mutation, Optional.empty());
    world.injectsFaults = false;
    world.network.calm();
  }

  /** Starts all hosts, and returns the leader of the healthy cluster. */
  ElectionHost settle() {
    if (world.setup.synchronous()) {
      perform("synchronise 2 of a b c");
    }
    world.hosts().forEach(ElectionHost::start);
    pass(10_000_000);
    return await(it -> it.postgres.isManagedPrimary());
  }

  List<ElectionHost> others(ElectionHost... hosts) {
    return world.hosts().stream().filter(it -> !List.of(hosts).contains(it)).toList();
  }

  /** Performs a command of the scenario files. */
  void perform(String command) {
    new ScenarioVerbs(world).perform(command);
  }

  void pass(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }

  /** Runs the cluster until a host meets the condition, and returns that host. */
  ElectionHost await(Predicate<ElectionHost> condition) {
    var boundUs = world.time.nowUs() + WITHIN_US;
    while (world.hosts().stream().noneMatch(condition) && world.time.nowUs() < boundUs) {
      world.time.runUntil(world.time.nowUs() + 1_000, world.referee::check);
    }
    return world.hosts().stream().filter(condition).findFirst().orElseThrow();
  }

  /** The first leader cannot record its system identifier, and is later promoted manually. */
  ElectionHost leaveFirstLeaderWithAnotherCluster() {
    var first = await(it -> it.postgres.primaryOn().isPresent());
    new ScenarioVerbs(world).perform("cut off " + first.id);
    var second = await(it -> it != first && it.postgres.isManagedPrimary());
    await(it -> it == second && it.disk.record().orElseThrow().systemIdentifier().isPresent());
    world.network.calm();
    await(it -> it == first && it.disk.version().equals(second.disk.version()));
    first.postgres.promoteByHand();
    assertThat(first.postgres.wal.map(Wal::systemIdentifier))
        .isNotEqualTo(second.postgres.wal.map(Wal::systemIdentifier));
    return first;
  }
}
