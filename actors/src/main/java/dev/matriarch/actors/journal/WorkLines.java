package dev.matriarch.actors.journal;

import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.text.DisplayText;
import java.util.Optional;
import org.slf4j.event.Level;

/**
 * The lines for decisions and for the ends of operations. What changes the role or the data of
 * PostgreSQL is INFO, what a failure forces is WARNING, and the steps in between are DEBUG.
 */
final class WorkLines {
  private WorkLines() {}

  /**
   * The line for a new decision.
   *
   * @param planned a switchover or the agent's shutdown is in progress
   * @param electing this member is fenced for an election; {@link LeaderLines} warns of its cause
   */
  static Line decided(Decision decision, NodeId self, boolean planned, boolean electing) {
    var level =
        switch (decision) {
          case Decision.Stay stay -> stay.isSteady() ? Level.INFO : Level.DEBUG;
          case Decision.Identify _,
              Decision.AssignDataId _,
              Decision.CompareWal _,
              Decision.Fence _ ->
              Level.DEBUG;
          case Decision.Stop stop -> stop.immediate() && !electing ? Level.WARN : Level.INFO;
          case Decision.ReleaseLease(var to, _) ->
              planned || to.equals(Optional.of(self)) ? Level.INFO : Level.WARN;
          case Decision.Resign _ -> Level.WARN;
          case Decision.Initialise _,
              Decision.Restore _,
              Decision.StartPrimary _,
              Decision.StartStandby _,
              Decision.Promote _,
              Decision.Follow _,
              Decision.RecoverCrash _,
              Decision.Rewind _,
              Decision.Clone _,
              Decision.CloneFromBackup _,
              Decision.Fetch _,
              Decision.Configure _ ->
              Level.INFO;
        };
    var text = decision.text(self.value());
    // The reason for giving up is stored, in the words of the first release.
    return new Line(
        level, decision instanceof Decision.ReleaseLease ? DisplayText.cause(text) : text);
  }

  static Line ended(OperationResult result) {
    var noun = result.operation().noun();
    return switch (result.outcome()) {
      case Outcome.Done(var detail) ->
          new Line(isNews(result) ? Level.INFO : Level.DEBUG, noun + " completed: " + detail);
      case Outcome.Failed(var reason) -> Line.warning(noun + " failed: " + reason);
    };
  }

  private static boolean isNews(OperationResult result) {
    return switch (result.operation()) {
      case FOLLOW, CONFIGURE, TAKE_INCARNATION, FENCE -> false;
      case COMPARE_WAL ->
          result.learned() instanceof Learned.WalCompared it && it.obstacle().isPresent();
      case INITDB,
          CUSTOM_BOOTSTRAP,
          CLONE,
          START_PRIMARY,
          START_STANDBY,
          STOP,
          PROMOTE,
          CRASH_RECOVERY,
          REWIND,
          FETCH ->
          true;
    };
  }
}
