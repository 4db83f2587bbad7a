package dev.matriarch.simulator.election;

import dev.matriarch.protocol.upgrade.RevertSteps;
import dev.matriarch.protocol.upgrade.RevertSteps.Work;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.SiblingDirectories;
import java.util.List;

/** Models the work of {@link RevertSteps}. */
final class RevertRun extends ProcedureRun<RevertSteps, Work> {
  final UpgradePlan plan;
  final Wal data;

  RevertRun(ElectionHost host, Dice dice, UpgradePlan plan, Wal data) {
    super(host, dice, RevertSteps.of(plan, true));
    this.plan = plan;
    this.data = data;
  }

  @Override
  void perform(Work work, Call current) {
    current.done(
        switch (work) {
          case Work.Prepare(var next) -> {
            // Setting the passwords runs the data as a primary.
            host.siblings
                .find(directory())
                .ifPresent(it ->
                    host.siblings.put(
                        directory(), new SiblingDirectories.Directory(it.data(), true)));
            yield next;
          }
          case Work.StartBackup(var next) -> next.apply(List.of());
        });
  }

  @Override
  RevertSteps restarted() {
    return steps.isRunning() ? RevertSteps.of(plan, false) : steps;
  }
}
