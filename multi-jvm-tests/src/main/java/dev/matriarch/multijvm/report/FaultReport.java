package dev.matriarch.multijvm.report;

import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.history.History;
import java.util.Optional;

/**
 * An injected fault and its outcome.
 *
 * @param begun the {@link System#nanoTime} of its injection, and {@code ended} that of its healing
 */
public record FaultReport(ScheduledFault scheduled, FaultOutcome outcome, long begun, long ended) {
  String text() {
    return switch (outcome) {
      case FaultOutcome.Done done -> "%s (%s)".formatted(scheduled, done.what());
      case FaultOutcome.NoTarget(var why) -> "%s (nothing to do: %s)".formatted(scheduled, why);
      case FaultOutcome.NotSupported(var why) -> "%s (not supported: %s)".formatted(scheduled, why);
    };
  }

  /** Whether the fault targeted this node in particular. */
  boolean isOf(String node) {
    return outcome instanceof FaultOutcome.Done done && done.node().equals(Optional.of(node));
  }

  /** Whether the fault terminated this node's agent, alone or with all others. */
  boolean endsAgentOf(String node) {
    return outcome instanceof FaultOutcome.Done done
        && scheduled.kind().endsAgents()
        && done.node().map(node::equals).orElse(true);
  }

  /** The clock jump that the fault caused on this node, if any. */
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
