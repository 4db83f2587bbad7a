package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.HaView.Pause;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Collection;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Restricts the agent in maintenance mode to what operators request, and what follows from that.
 * Manual changes are left alone, even a promotion.
 */
public final class MaintenanceRules {

  private MaintenanceRules() {}

  /** Returns {@code intended}, or a {@code Stay} if maintenance mode forbids it. */
  static Decision restrict(HaView view, Decision intended) {
    return view.pause()
        .filter(it -> !isAllowed(view, it, intended))
        .<Decision>map(_ -> new Decision.Stay("maintenance mode: not " + intended.text()))
        .orElse(intended);
  }

  private static boolean isAllowed(HaView view, Pause pause, Decision intended) {
    if (view.busy().isPresent() || view.goal() instanceof Goal.Down) {
      return true; // an agent that may leave PostgreSQL running exits before it gets here
    }
    if (!pause.ofCluster()
        && (view.instance().runsAsPrimary() || view.instance() instanceof Instance.Promoting)) {
      return true; // the cluster still fails over, so a second primary must be stopped
    }
    var isFenced = view.goal() instanceof Goal.Fenced; // an operator requested an election
    return switch (intended) {
      case Decision.Stay _,
          Decision.Identify _,
          Decision.Initialise _,
          Decision.Restore _,
          Decision.Promote _,
          Decision.Follow _,
          Decision.CompareWal _,
          Decision.Fetch _,
          Decision.AssignDataId _,
          Decision.Configure _,
          Decision.Resign _ ->
          true;
      case Decision.Fence _ -> isFenced || view.lease() instanceof LeaseView.Theirs;
      case Decision.StartPrimary _,
          Decision.StartStandby _,
          Decision.RecoverCrash _,
          Decision.Rewind _ ->
          pause.endedByAgent() || wants(view, NodeTask.RESTART);
      case Decision.Clone _, Decision.CloneFromBackup _ ->
          pause.endedByAgent() || view.task().filter(NodeTask::rebuilds).isPresent();
      case Decision.Stop _ ->
          isFenced
              || view.goal().handover().isPresent()
              || wants(view, NodeTask.RESTART)
              || view.task().filter(NodeTask::rebuilds).isPresent()
              || isSuperseded(view);
      case Decision.ReleaseLease _ ->
          view.goal().handover().isPresent() || view.instance() instanceof Instance.Standby;
    };
  }

  private static boolean wants(HaView view, NodeTask task) {
    return view.task().equals(Optional.of(task));
  }

  /**
   * Whether the local primary is on an earlier timeline than the record, because an operator has
   * made another member the leader.
   */
  private static boolean isSuperseded(HaView view) {
    return view.instance() instanceof Instance.Primary(_, var position)
        && view.lease()
            .known()
            .map(ClusterRecord::timeline)
            .filter(it -> position.timeline() < it)
            .isPresent();
  }

  /**
   * Whether the primary may keep running without a lease: the pause is not about to end, and a
   * majority of the voters honors it and elects no other leader. Once granted, this holds even if
   * members become unreachable. With etcd there are no voters, and only the orders revoke it.
   *
   * @param heard the status of the reachable members
   */
  public static boolean mayOutliveLease(
      LeaseView lease,
      ElectionOrders orders,
      GuardianDeadline deadline,
      NodeId self,
      Collection<MemberStatus> heard) {
    var record = lease.known().filter(ClusterRecord::isPaused);
    if (record.isEmpty() || orders.guardFor().isPresent()) {
      return false;
    }
    var keepers = heard.stream().map(MemberStatus::node).collect(Collectors.toSet());

    keepers.add(self);
    return record.get().usesEtcd()
        || deadline instanceof GuardianDeadline.Open
        || record.get().isMajority(keepers);
  }

  /**
   * Whether the agent may restart right now: it would interrupt no work on PostgreSQL, and in a
   * pause the guardian has no deadline.
   */
  public static boolean isIdle(HaView view) {
    return view.busy().isEmpty()
        && view.goal().handover().isEmpty()
        && (view.pause().isEmpty() || leavesRunning(view));
  }

  /** Whether the agent may exit and leave PostgreSQL running. */
  public static boolean leavesRunning(HaView view) {
    var isBound =
        view.lease() instanceof LeaseView.Mine
            && view.guardianDeadline() instanceof GuardianDeadline.In;
    return view.pause().isPresent() && view.busy().isEmpty() && !isBound;
  }
}
