package dev.matriarch.simulator.election;

import dev.matriarch.protocol.restore.RestoreState;
import dev.matriarch.protocol.restore.RestoreSteps;
import dev.matriarch.protocol.restore.RestoreSteps.Work;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.world.SiblingDirectories;
import java.util.Optional;

/** Models the work of {@link RestoreSteps}. */
final class RestoreRun extends ProcedureRun<RestoreSteps, Work> {
  final Wal data;

  RestoreRun(ElectionHost host, Dice dice, Wal data, RestoreState state) {
    super(host, dice, RestoreSteps.of(state));
    this.data = data;
  }

  RestoreState state() {
    return steps.state();
  }

  @Override
  void perform(Work work, Call current) {
    current.done(
        switch (work) {
          case Work.Copy(var next) -> {
            host.siblings.put(directory(), new SiblingDirectories.Directory(data, true));
            yield next;
          }
          case Work.Recover(var next, _) -> next.apply(Optional.empty());
          case Work.Prepare(var next) -> next;
          case Work.StartBackup(var next) -> next;
        });
  }

  @Override
  RestoreSteps restarted() {
    if (state().step().isOutage()) {
      world.marks.reached(ReplacementMark.RESTORE_CONTINUED_IN_THE_OUTAGE);
    }
    return RestoreSteps.of(state().afterRestart());
  }

  @Override
  String directory() {
    return "restore";
  }
}
