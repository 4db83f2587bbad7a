package dev.matriarch.protocol.lifecycle.stop;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgState;
import java.util.Optional;

/**
 * Shuts PostgreSQL down in a stopped cluster, the leader's first, and keeps it down. The cluster is
 * paused too, so the voters elect no other leader, and safety does not depend on these rules.
 */
public final class ClusterStopRules {
  private static final String STOPPED = "the cluster is stopped";

  private ClusterStopRules() {}

  public static Decision restrict(NodeState node, HaView view, Decision intended) {
    if (!node.mode().isStopped() || view.busy().isPresent() || node.isForeign(view.instance())) {
      return intended;
    }
    // With etcd, the agent of a new adoption finds the old configuration, and a serving primary.
    var record = node.record().orElseThrow();
    if (node.mode() == Mode.HANDED_BACK
        && (view.instance().runsAsPrimary() || view.instance().isDown())) {
      return new Decision.Stay("the cluster has been handed back");
    }
    // An operator can replace a lost leader. The new one is stopped once it has been promoted.
    if (view.goal() instanceof Goal.Fenced || node.switchover().isPresent()) {
      return needsStart(node, view)
          ? new Decision.StartStandby(Optional.empty(), "the election needs the local WAL position")
          : intended;
    }
    if ((intended instanceof Decision.Promote && !record.excludesAsLeader(node.self()))
        || intended instanceof Decision.Resign) {
      return intended;
    }
    if (view.instance().isDown() || view.instance() instanceof Instance.Unobserved) {
      return new Decision.Stay(STOPPED);
    }
    return awaitsWal(node) ? intended : new Decision.Stop(false, STOPPED);
  }

  /** A pause alone would leave the server down, and the election without its WAL. */
  private static boolean needsStart(NodeState node, HaView view) {
    return node.leader().isEmpty()
        && view.instance() instanceof Instance.Stopped
        && !view.backingOff().contains(Operation.START_STANDBY);
  }

  /** Whether a forced election has to wait for the candidate's server, which is being started. */
  public static boolean delaysElection(NodeState node) {
    return node.mode().isStopped()
        && node.reported().local().filter(LocalPostgres::promotable).isEmpty();
  }

  /** A standby outlasts its source, so that it receives the last commits and can confirm them. */
  private static boolean awaitsWal(NodeState node) {
    return !node.holdsLease()
        && (node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent()
            || node.leaderStatus()
                .filter(it -> it.state() == PgState.RUNNING || it.state() == PgState.STOPPING)
                .isPresent());
  }
}
