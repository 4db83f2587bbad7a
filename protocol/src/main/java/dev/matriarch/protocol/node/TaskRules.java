package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Instance;
import java.util.Optional;

/** What an operator wants done: where PostgreSQL is well, and may stay so. */
final class TaskRules {
  private static final String REBUILD = "an operator requested reinitialization";

  private TaskRules() {}

  /** Goes before the usual care: whoever wants this mostly has a standby that cannot be helped. */
  static Optional<Decision> rebuild(HaView view) {
    return view.task().equals(Optional.of(NodeTask.REBUILD))
            && view.lease() instanceof LeaseView.Theirs(var leader, _)
        ? rebuild(view, leader)
        : Optional.empty();
  }

  private static Optional<Decision> rebuild(HaView view, NodeId leader) {
    return switch (view.instance()) {
      case Instance.Empty _, Instance.Unusable _, Instance.Stopped _ ->
          Optional.of(
              view.leaderReady()
                  ? new Decision.Clone(leader, true, REBUILD)
                  : new Stay(
                      "%s; waiting for the leader %s to be ready".formatted(REBUILD, leader)));
      case Instance.Starting _, Instance.Standby _, Instance.Silent _ ->
          Optional.of(new Stop(true, REBUILD));
      case Instance.Unseen _,
          Instance.Absent _,
          Instance.Killed _,
          Instance.Promoting _,
          Instance.Primary _ ->
          Optional.empty();
    };
  }

  /** When nothing else is to be done. */
  static Optional<Decision> decide(HaView view) {
    return view.task().filter(_ -> isSettled(view)).flatMap(TaskRules::decision);
  }

  /** A primary by its lease, or a standby behind its leader that WAL may reach. */
  private static boolean isSettled(HaView view) {
    return switch (view.instance()) {
      case Instance.Primary _ ->
          view.lease() instanceof LeaseView.Mine && view.handover().isEmpty();
      case Instance.Standby _ ->
          view.lease() instanceof LeaseView.Theirs
              && view.sealed() == HaView.Seal.OPEN
              && view.early().isEmpty();
      case Instance.Unseen _,
          Instance.Absent _,
          Instance.Empty _,
          Instance.Unusable _,
          Instance.Stopped _,
          Instance.Killed _,
          Instance.Starting _,
          Instance.Promoting _,
          Instance.Silent _ ->
          false;
    };
  }

  private static Optional<Decision> decision(NodeTask task) {
    return switch (task) {
      case RESTART -> Optional.of(new Stop(false, "an operator requested a restart"));
      case CONFIGURE, REBUILD -> Optional.empty();
    };
  }
}
