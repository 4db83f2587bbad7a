package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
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
 * What an agent does to PostgreSQL while the cluster is paused: only what operators ask of it, and
 * what follows from that. Whatever they do by hand is left alone, also a promotion.
 */
public final class HandsOffRules {
  private static final String FAILS_OVER_ALL_THE_SAME = "0.1.";

  private HandsOffRules() {}

  /** What comes of {@code wish}. */
  static Decision judged(HaView view, Decision wish) {
    return view.pause()
        .filter(it -> !isWanted(view, it, wish))
        .<Decision>map(_ -> new Decision.Stay("maintenance mode: not %s".formatted(wish.text())))
        .orElse(wish);
  }

  private static boolean isWanted(HaView view, Pause pause, Decision wish) {
    if (view.busy().isPresent() || view.stopping()) {
      return true; // what was begun ends well; an agent that could leave PostgreSQL alone has left
    }
    if (!pause.ofCluster()
        && (view.instance().runsAsPrimary() || view.instance() instanceof Instance.Promoting)) {
      return true; // the others have a leader of their own
    }
    var isFenced = view.orders().fenceFor().isPresent(); // for an election that somebody ordered
    return switch (wish) {
      case Decision.Stay _,
          Decision.Identify _,
          Decision.Initialise _,
          Decision.Restore _,
          Decision.Promote _,
          Decision.Follow _,
          Decision.Judge _,
          Decision.Fetch _,
          Decision.TakeIncarnation _,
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
          pause.endedByAgent() || wants(view, NodeTask.REBUILD);
      case Decision.Stop _ ->
          isFenced
              || view.handover().isPresent()
              || wants(view, NodeTask.RESTART)
              || wants(view, NodeTask.REBUILD)
              || isSuperseded(view);
      case Decision.GiveUp _ ->
          view.handover().isPresent() || view.instance() instanceof Instance.Standby;
    };
  }

  private static boolean wants(HaView view, NodeTask task) {
    return view.task().equals(Optional.of(task));
  }

  /** An operator has made another one the leader since. */
  private static boolean isSuperseded(HaView view) {
    return view.instance() instanceof Instance.Primary(_, var position)
        && view.lease()
            .known()
            .map(ClusterRecord::timeline)
            .filter(it -> position.timeline() < it)
            .isPresent();
  }

  /**
   * Whether the primary may run on without a lease: the pause is not about to end, and a majority
   * of the voters promises to nobody else meanwhile. Once that was so it stays so, whoever goes.
   * Where a store keeps the lease there are no voters: then the orders say when it may not.
   *
   * @param heard what the other members say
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
    var keepers =
        heard.stream()
            .filter(it -> !it.version().startsWith(FAILS_OVER_ALL_THE_SAME))
            .map(MemberStatus::node)
            .collect(Collectors.toSet());
    keepers.add(self);
    return !record.get().isElected()
        || deadline instanceof GuardianDeadline.Open
        || record.get().isMajority(keepers);
  }

  /**
   * Whether the agent may restart right now: it would interrupt no work on PostgreSQL, and in a
   * pause the guardian has no deadline.
   */
  public static boolean isIdle(HaView view) {
    return view.busy().isEmpty()
        && view.handover().isEmpty()
        && (view.pause().isEmpty() || leavesRunning(view));
  }

  /** Whether the agent may end, and PostgreSQL run on without it. */
  public static boolean leavesRunning(HaView view) {
    var isBound =
        view.lease() instanceof LeaseView.Mine && view.fence() instanceof GuardianDeadline.In;
    return view.pause().isPresent() && view.busy().isEmpty() && !isBound;
  }
}
