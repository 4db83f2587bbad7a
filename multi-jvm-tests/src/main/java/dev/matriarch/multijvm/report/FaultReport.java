package dev.matriarch.multijvm.report;

import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.history.History;
import java.util.Optional;

/**
 * A strike as it happened.
 *
 * @param begun when it was done, and {@code ended} when it was undone, of {@link System#nanoTime}
 */
public record FaultReport(ScheduledFault strike, FaultOutcome outcome, long begun, long ended) {
  String text() {
    return switch (outcome) {
      case FaultOutcome.Done done -> "%s (%s)".formatted(strike, done.what());
      case FaultOutcome.NoTarget(var why) -> "%s (nothing to do: %s)".formatted(strike, why);
      case FaultOutcome.NotSupported(var why) -> "%s (not supported: %s)".formatted(strike, why);
    };
  }

  /** Whether it met this node, and not all. */
  boolean isOf(String node) {
    return outcome instanceof FaultOutcome.Done done && done.node().equals(Optional.of(node));
  }

  /** Whether it ended the agent of this node, perhaps with those of all. */
  boolean endsAgentOf(String node) {
    return outcome instanceof FaultOutcome.Done done
        && strike.kind().endsAgents()
        && done.node().map(node::equals).orElse(true);
  }

  /** If it made the clock of this node jump. */
  Optional<JumpingClock.Jump> clockJump(String node, History.Origin origin) {
    return outcome instanceof FaultOutcome.Done done && isOf(node) && !done.clockOff().isZero()
        ? Optional.of(
            new JumpingClock.Jump(origin.wall(begun), origin.wall(ended), done.clockOff()))
        : Optional.empty();
  }

  public boolean isDone() {
    return outcome instanceof FaultOutcome.Done;
  }
}
