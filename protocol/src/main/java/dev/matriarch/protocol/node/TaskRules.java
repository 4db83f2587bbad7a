package dev.matriarch.protocol.node;

import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Instance;
import java.util.Optional;

/** When an operator's request for a restart or a reinitialization is carried out. */
final class TaskRules {
  private static final String REBUILD = "an operator requested reinitialization";

  private TaskRules() {}

  /** Precedes {@link FollowerRules}, which usually cannot repair a standby that needs this. */
  static Optional<Decision> rebuild(HaView view) {
    return view.task().filter(NodeTask::rebuilds).isPresent()
            && view.goal() instanceof Goal.Standby standby
        ? rebuild(view, standby.source())
        : Optional.empty();
  }

  private static Decision.Clone.Method method(NodeTask task) {
    return switch (task) {
      case REBUILD_IN_PLACE -> Decision.Clone.Method.DELTA;
      case REBUILD_FROM_LEADER -> Decision.Clone.Method.FROM_LEADER;
      case REBUILD, CONFIGURE, RESTART -> Decision.Clone.Method.CONFIGURED;
    };
  }

  private static Optional<Decision> rebuild(HaView view, Goal.Source source) {
    return switch (view.instance()) {
      case Instance.Empty _, Instance.Unusable _, Instance.Stopped _ ->
          Optional.of(
              source.ready()
                  ? new Decision.Clone(
                      source.member(), true, method(view.task().orElseThrow()), REBUILD)
                  : new Stay(
                      REBUILD + "; waiting for the leader " + source.member() + " to be ready"));
      case Instance.Starting _, Instance.Standby _, Instance.Unresponsive _ ->
          Optional.of(new Stop(true, REBUILD));
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Killed _,
          Instance.Promoting _,
          Instance.Primary _ ->
          Optional.empty();
    };
  }

  /** Applies only when there is nothing else to do. */
  static Optional<Decision> restart(HaView view) {
    return view.task().equals(Optional.of(NodeTask.RESTART)) && isSettled(view)
        ? Optional.of(new Stop(false, "a restart was requested"))
        : Optional.empty();
  }

  /** PostgreSQL runs in its role, is not fenced, and takes no part in a switchover. */
  private static boolean isSettled(HaView view) {
    return switch (view.instance()) {
      case Instance.Primary _ ->
          view.goal() instanceof Goal.Primary primary && primary.handover().isEmpty();
      case Instance.Standby _ ->
          (view.goal() instanceof Goal.Standby || view.goal() instanceof Goal.StandbyLeader)
              && view.fenceState() == HaView.FenceState.OPEN
              && view.goal().nextLeader().isEmpty()
              && view.goal().handover().isEmpty();
      case Instance.Unobserved _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Starting _,
          Instance.Promoting _,
          Instance.Unresponsive _ ->
          false;
    };
  }
}
