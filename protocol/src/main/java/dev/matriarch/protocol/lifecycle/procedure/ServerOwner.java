package dev.matriarch.protocol.lifecycle.procedure;

import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade.Outage;
import dev.matriarch.protocol.lifecycle.state.request.Replacement.Stage;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;

/**
 * Who decides on PostgreSQL and its data directory. The policy knows nothing of restores and
 * upgrades, so any other owner allows it no operation but a stop.
 *
 * <p>For example, a restore has stopped PostgreSQL and is swapping the directory. The policy sees a
 * stopped server and decides to start it, and the owner turns that decision into a wait.
 */
public enum ServerOwner {
  POLICY,
  /** A procedure that waits for PostgreSQL to stop. */
  STOPPING_PROCEDURE,
  /** The outage of a major upgrade, once the clients are held. */
  OUTAGE,
  /** A procedure that has stopped PostgreSQL, until it has swapped the data directory. */
  PROCEDURE,
  /** The old data must not be moved aside for a clone, nor the new data started half adopted. */
  UPGRADED_DATA;

  private static final String CONVERTING = "the data is being converted for a major upgrade";

  /** The first that claims the server. An owner that stops it goes before one that only waits. */
  private static ServerOwner of(NodeTurn turn) {
    var stage = turn.replacement.stage();
    if (stage instanceof Stage.Stopping) {
      return STOPPING_PROCEDURE;
    }
    if (turn.upgrade
        .outage()
        .filter(it -> it.stage() != Outage.Stage.HOLDING_CLIENTS)
        .isPresent()) {
      return OUTAGE;
    }
    if (!(stage instanceof Stage.Idle || stage instanceof Stage.Proposing)) {
      return PROCEDURE;
    }
    return UpgradedDataRules.replacesData(turn) ? UPGRADED_DATA : POLICY;
  }

  /** Returns {@code intended} if the owner allows it, and otherwise a stop or a wait. */
  public static Decision restrict(NodeTurn turn, Decision intended) {
    return switch (of(turn)) {
      case POLICY -> intended;
      case STOPPING_PROCEDURE ->
          ProcedureRules.isSettled(turn) && !(intended instanceof Decision.Stop)
              ? new Decision.Stop(false, ProcedureRules.BECAUSE)
              : onlyStopping(intended, ProcedureRules.BECAUSE);
      case OUTAGE ->
          keepsPrimaryRunning(turn, intended)
              ? new Decision.Stop(false, CONVERTING)
              : onlyStopping(intended, CONVERTING);
      case PROCEDURE -> onlyStopping(intended, ProcedureRules.BECAUSE);
      case UPGRADED_DATA -> onlyStopping(intended, "switching to the upgraded data");
    };
  }

  private static boolean keepsPrimaryRunning(NodeTurn turn, Decision intended) {
    return (intended instanceof Decision.Stay || intended instanceof Decision.Configure)
        && turn.work.isIdle()
        && turn.instance() instanceof Instance.Primary;
  }

  private static Decision onlyStopping(Decision intended, String because) {
    return intended.operation().filter(it -> it != Operation.STOP).isPresent()
        ? new Decision.Stay(because)
        : intended;
  }
}
