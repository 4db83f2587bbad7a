package dev.matriarch.simulator.election;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.procedure.FinishStep;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.ReplacementMark;
import dev.matriarch.simulator.world.SiblingDirectories;
import java.util.HashMap;
import java.util.Map;

/**
 * An operator runs {@code --finish} of an upgrade or a restore. A member may crash after each step.
 */
final class Finishes {
  /** A replaced directory whose deletion has begun. */
  private static final class Remains {
    private boolean isRenamed;
    private boolean hasLinkedFiles = true;
  }

  private final ElectionWorld world;
  private final ReplacementMark finished;
  private final Map<NodeId, Remains> begun = new HashMap<>();

  Finishes(ElectionWorld world, ReplacementMark finished) {
    this.world = world;
    this.finished = finished;
  }

  /** The command asks one member after the other, and ends if one crashes. */
  void run(Dice dice) {
    for (var host : world.hosts()) {
      if (host.agent.isUp() && dice.hits(0.8) && mayDelete(host) && !delete(host, dice)) {
        return;
      }
    }
  }

  private boolean mayDelete(ElectionHost host) {
    var supervisor = host.agent.supervisor();
    return (host.siblings.find(SiblingDirectories.REPLACED).isPresent()
            || begun.containsKey(host.id))
        && supervisor.node().record().isPresent()
        && FinishStep.obstacle(supervisor.view(), host.postgres.generation).isEmpty();
  }

  /** Returns false if the member has crashed. */
  private boolean delete(ElectionHost host, Dice dice) {
    Violation.require(
        host.postgres.wal.isPresent(), () -> host.id + " deletes its only copy of the data");
    var isRepeated = begun.containsKey(host.id);
    var remains = begun.computeIfAbsent(host.id, _ -> new Remains());
    for (var step : FinishStep.remaining(remains.isRenamed)) {
      host.note(() -> "*** an operator deletes the old data: " + step);
      perform(step, host, remains);
      if (dice.hits(0.25)) {
        ProcedureRun.strike(host, dice);
        return false;
      }
    }
    Violation.require(!begun.containsKey(host.id), () -> host.id + " has left old data behind");
    world.marks.reached(isRepeated ? ReplacementMark.FINISHED_AFTER_A_CRASH : finished);
    return true;
  }

  private void perform(FinishStep step, ElectionHost host, Remains remains) {
    switch (step) {
      case RENAME -> {
        Violation.require(!remains.isRenamed, () -> host.id + " renames its old data twice");
        host.siblings.delete(SiblingDirectories.REPLACED);
        remains.isRenamed = true;
      }
      case DELETE_LINKED -> remains.hasLinkedFiles = false;
      case DELETE_DIRECTORY -> {
        Violation.require(
            !remains.hasLinkedFiles, () -> host.id + " loses the links to its old tablespaces");
        begun.remove(host.id);
      }
    }
    Violation.require(remains.isRenamed, () -> host.id + " damages data that a revert could use");
  }
}
