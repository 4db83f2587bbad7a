package dev.matriarch.protocol.node;

import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.FenceState;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Instance.Absent;
import dev.matriarch.protocol.postgres.Instance.Empty;
import dev.matriarch.protocol.postgres.Instance.Killed;
import dev.matriarch.protocol.postgres.Instance.Primary;
import dev.matriarch.protocol.postgres.Instance.Promoting;
import dev.matriarch.protocol.postgres.Instance.Standby;
import dev.matriarch.protocol.postgres.Instance.Starting;
import dev.matriarch.protocol.postgres.Instance.Stopped;
import dev.matriarch.protocol.postgres.Instance.Unobserved;
import dev.matriarch.protocol.postgres.Instance.Unresponsive;
import dev.matriarch.protocol.postgres.Instance.Unusable;
import dev.matriarch.protocol.record.Ballot;
import java.util.Optional;

/**
 * Carries out the election's orders. In synchronous mode, PostgreSQL must neither receive nor write
 * WAL by the time the voter promises a ballot.
 */
public final class WalFenceRules {
  private WalFenceRules() {}

  static Decision fence(HaView view, Ballot ballot) {
    var because = ballot.candidate() + " is a candidate in the election for term " + ballot.term();
    return switch (view.instance()) {
      case Unobserved _ -> new Stay(HaPolicy.LOOKING);
      case Absent _, Empty _ -> new Stay(because + "; there is no PostgreSQL to fence");
      case Unusable(var reason, _) -> new Stay(because + "; PostgreSQL is unusable: " + reason);
      case Killed _ -> new Stay(because + "; PostgreSQL has been killed");
      case Stopped _ ->
          new Decision.StartStandby(
              Optional.empty(), because + ", and the local WAL position is needed");
      case Primary _, Promoting _ -> new Stop(true, because);
      case Starting it when it.awaitsWal() && view.fenceState() == FenceState.CLOSED ->
          new Decision.Fence(because);
      case Starting(_, var primary, _) ->
          primary || view.fenceState() == FenceState.OPEN
              ? new Stop(true, because)
              : new Stay(because);
      case Unresponsive(_, var primary, _) ->
          primary ? new Stop(true, because) : standby(view, because);
      case Standby _ -> standby(view, because);
    };
  }

  private static Decision standby(HaView view, String because) {
    if (view.fenceState() != FenceState.MEASURED) {
      return new Decision.Fence(because);
    }
    return view.orders()
        .fetch()
        .<Decision>map(it -> new Decision.Fetch(it, it.from() + " has more WAL"))
        // A fence lasts until there is a leader, and a member cannot campaign while its data
        // directory has no ID.
        .or(() -> incarnation(view))
        .orElseGet(() -> new Stay(because));
  }

  /** Assigns an ID to the data directory, unless it is being created or replaced. */
  static Optional<Decision> incarnation(HaView view) {
    if (!holdsData(view.instance())) {
      return Optional.empty();
    }
    return view.orders()
        .incarnation()
        .map(number -> new Decision.AssignDataId(number, "the data is new, replaced or rewound"));
  }

  private static boolean holdsData(Instance instance) {
    return switch (instance) {
      case Stopped _, Primary _, Standby _ -> true;
      case Starting starting -> starting.awaitsWal();
      case Unobserved _, Absent _, Empty _, Unusable _, Killed _, Promoting _, Unresponsive _ ->
          false;
    };
  }

  /** Aborts an operation that would write or receive WAL despite the fence. */
  static Optional<Decision> whileBusy(HaView view, Operation operation) {
    return view.orders()
        .fenceFor()
        .flatMap(ballot ->
            switch (operation.wal()) {
              case WRITTEN ->
                  Optional.of(new Stop(true, "an election started during " + operation.noun()));
              case RECEIVED_ONCE_OPEN ->
                  view.fenceState() == FenceState.OPEN
                      ? Optional.of(
                          new Stop(true, "an election started during " + operation.noun()))
                      : Optional.empty();
              case AS_IT_WAS, FLOWS -> Optional.empty();
            });
  }

  /**
   * Whether PostgreSQL neither receives nor writes WAL, and cannot until the agent allows it.
   *
   * @param busy the running operation
   */
  public static boolean isFenced(
      Instance instance, FenceState fenceState, Optional<Operation> busy) {
    return busy.map(operation ->
            switch (operation.wal()) {
              case WRITTEN, FLOWS -> false;
              case RECEIVED_ONCE_OPEN -> fenceState != FenceState.OPEN;
              case AS_IT_WAS -> isFenced(instance, fenceState);
            })
        .orElseGet(() -> isFenced(instance, fenceState));
  }

  /** Whether PostgreSQL can neither write nor receive WAL, also during the running operation. */
  private static boolean isFenced(Instance instance, FenceState fenceState) {
    return switch (instance) {
      case Absent _, Empty _, Stopped _, Killed _ -> true;
      case Unusable(_, var mayRun) -> !mayRun;
      case Primary _, Promoting _ -> false;
      case Starting(_, var primary, _) -> !primary && fenceState != FenceState.OPEN;
      case Unresponsive(_, var primary, _) -> !primary && fenceState != FenceState.OPEN;
      case Standby _, Unobserved _ -> fenceState != FenceState.OPEN;
    };
  }
}
