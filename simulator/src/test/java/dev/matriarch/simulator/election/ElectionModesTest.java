package dev.matriarch.simulator.election;

import dev.matriarch.protocol.mode.Backend;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.restore.RestorePlan;
import dev.matriarch.protocol.restore.RestoreRules;
import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.upgrade.UpgradePolicy;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.simulator.world.ModeCells;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The cells of {@link Request} for the built-in election. */
class ElectionModesTest {
  private final ScriptedCluster cluster = new ScriptedCluster(false);
  private final ElectionWorld world = cluster.world;

  static Stream<Arguments> allowed() {
    return ModeCells.allowed(Backend.ELECTION);
  }

  @ParameterizedTest
  @MethodSource("allowed")
  void anAllowedRequestHasItsEffect(Mode mode, Request request) {
    var cells = new ModeCells(world, new DrilledCluster(world), mode);
    var leader = world.host(cells.leader.id);
    cells.reach(
        request,
        own -> {
          switch (own) {
            case CHANGE_MEMBERS -> remove(cells, leader);
            case RECOVER_MAJORITY -> recover(cells);
            case UPGRADE -> replace(cells, () -> upgrade(leader));
            case RESTORE -> replace(cells, () -> restore(leader));
            case ACCEPT_DATA -> replace(cells, world.replacements::repair);
            default -> throw new AssertionError(own + " is not simulated");
          }
        });
  }

  private void remove(ModeCells cells, ElectionHost leader) {
    cells.standby.crash(Long.MAX_VALUE / 2);
    leader.agent.ask(new RecordChange.RemoveVoter(cells.standby.id));
    cells.await("the removal", () -> !chosen().voterNodes().contains(cells.standby.id));
  }

  private void recover(ModeCells cells) {
    var survivor = world.host(cells.standby.id);
    cluster.others(survivor).forEach(it -> it.crash(Long.MAX_VALUE / 2));
    new MajorityLoss(world).recoverOn(survivor);
    cells.await("the survivor", () -> cells.drill.primary().equals(Optional.of(survivor)));
  }

  private void replace(ModeCells cells, Runnable request) {
    request.run();
    cells.await(
        "a primary on the new data",
        () ->
            chosen().generation().isPresent()
                && chosen().mode() == Mode.RUNNING
                && cells
                    .drill
                    .primary()
                    .filter(it -> chosen().isOfGeneration(it.postgres.generation))
                    .isPresent());
  }

  private void upgrade(ElectionHost leader) {
    var options = new UpgradeRequest.Options(99, Optional.empty(), 3, false);
    var plan = UpgradePolicy.plan(leader.agent.supervisor().view(), options, world.nextId(), "");
    world.upgrades.start(leader, UpgradeState.of(plan, UpgradeState.Step.CHECKING));
  }

  private void restore(ElectionHost host) {
    var target = host.postgres.wal.orElseThrow();
    var timeline = RestoreRules.newTimeline(chosen());
    var plan =
        new RestorePlan(
            "",
            "",
            1,
            "",
            target.timeline(),
            timeline,
            0,
            "",
            Map.of(),
            Optional.empty(),
            Optional.empty());
    var state = RestoreState.begun(plan, Optional.of(new RestoreState.Consent(false)));
    new RestoreRun(host, world.dice, target.promoted(timeline, world.nextId()), state).run();
  }

  private ClusterRecord chosen() {
    return world.referee.newestChosen().orElseThrow();
  }
}
