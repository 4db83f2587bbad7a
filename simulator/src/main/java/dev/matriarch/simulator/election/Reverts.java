package dev.matriarch.simulator.election;

import dev.matriarch.protocol.upgrade.RevertSteps;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.protocol.upgrade.UpgradeState;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import dev.matriarch.simulator.world.SiblingDirectories;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** After an upgrade, an operator runs {@code --revert} during the faults. */
final class Reverts {
  private static final long EVERY_US = 300_000;
  private static final long WITHIN_US = 40_000_000;

  private final ElectionWorld world;
  private final List<RevertRun> all = new ArrayList<>();

  private Optional<RevertRun> current = Optional.empty();
  private boolean needsRepair;

  Reverts(ElectionWorld world) {
    this.world = world;
  }

  /** Whether the operator is too busy for another upgrade. */
  boolean isBusy() {
    return current.isPresent() || needsRepair;
  }

  /** Whether the operator takes care that this host keeps its data. */
  boolean protects(Host host) {
    return current.filter(it -> it.host == host).isPresent();
  }

  /** Nothing happens if the member with the old data refuses the request. */
  void begin(UpgradePlan plan, String oldIdentifier, Dice dice) {
    current =
        plan.kept()
            .map(world::host)
            .filter(it ->
                it.agent.isUp()
                    && RevertSteps.problems(plan, it.agent.supervisor().view()).isEmpty())
            .flatMap(host ->
                host.siblings
                    .find(SiblingDirectories.REPLACED)
                    .filter(it -> it.data().systemIdentifier().equals(oldIdentifier))
                    .map(it -> new RevertRun(host, dice, plan, it.data())));
    current.ifPresent(run -> {
      run.host.note(() -> "*** an operator reverts the upgrade");
      all.add(run);
      run.run();
      watch(run);
    });
  }

  /** If the revert stops, the operator does what its message says. */
  private void watch(RevertRun run) {
    if (run.isReachable() && !run.steps.isRunning()) {
      var hasFailed = run.steps.state().step() != UpgradeState.Step.REVERTED;
      if (!hasFailed
          || !world.upgrades.isActive()
          || !run.node().isPaused()
          || !run.plan.isAccepted(run.view())) {
        run.close();
        current = Optional.empty();
        needsRepair = hasFailed && (run.hasSwapped() || run.host.postgres.wal.isEmpty());
        if (needsRepair) {
          world.replacements.repair();
        }
        return;
      }
      run.host.tag("nofailover", false);
      run.removeObstacles();
      run.advance(RevertSteps.of(run.plan, true));
    }
    world.time.after(EVERY_US, () -> watch(run));
  }

  /** After the faults have ended. */
  void awaited(Recovery recovery) {
    if (current.isPresent()) {
      recovery
          .await(WITHIN_US, () -> current.map(it -> "the revert does not end: " + it.steps))
          .ifPresent(it -> {
            throw new LivenessFailure(it);
          });
    }
  }

  void written(Postgres primary) {
    for (var run : all) {
      if (run.hasInstalled(primary.generation)) {
        Violation.require(
            run.data.isPrefixOf(primary.wal.orElseThrow()),
            () -> "the primary does not continue the kept data");
        world.marks.reached(ReplacementMark.REVERTED);
      }
    }
  }

  boolean hasInstalled(long generation) {
    return all.stream().anyMatch(it -> it.hasInstalled(generation));
  }
}
