package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Decides whether the cluster keeps its primary while one agent restarts. */
public final class AgentRestartRules {
  private AgentRestartRules() {}

  /**
   * Why the cluster must be paused during the restart; empty if it need not be.
   *
   * @param now on the host's clock since boot
   * @param needed how long the agent may be away
   */
  public static Optional<String> reasonToPause(NodeView view, Duration now, Duration needed) {
    if (view.pause() || view.leader().isEmpty()) {
      return Optional.empty();
    }
    if (view.holdsLease()) {
      var available = timeUntilFailover(view, now);
      return available.compareTo(needed) < 0
          ? Optional.of(
              "a failover would start after %d s, and the restart may take %d s"
                  .formatted(Math.max(0, available.toSeconds()), needed.toSeconds()))
          : Optional.empty();
    }
    return view.record()
        .filter(ClusterRecord::hasVoters)
        .filter(record -> !hasQuorumWithout(view.self().node(), view, record))
        .map(_ -> "the other members have no quorum without this agent");
  }

  /**
   * Whether the cluster relies on this agent coming back with a transport that the others can use.
   * A paused cluster does not, nor one whose lease is in etcd, and an agent that knows no leader
   * may need the restart to reach the others again.
   */
  public static boolean mustStayReachable(NodeView view) {
    return !view.pause()
        && view.leader().isPresent()
        && view.allMembers().size() > 1
        && view.record().filter(ClusterRecord::hasVoters).isPresent();
  }

  /**
   * After {@code ttl} was lowered, a leader lets its longer lease in etcd run down. A restarted
   * agent cannot use the rest of that lease, so only a renewal shows how much time there is.
   */
  public static boolean awaitsRenewal(NodeView before, NodeView view) {
    return view.holdsLease()
        && !view.pause()
        && view.record().filter(ClusterRecord::hasHeartbeats).isEmpty()
        && view.leaseUntil().compareTo(before.leaseUntil()) <= 0;
  }

  /** With etcd the backoff only starts when the lease has ended. */
  private static Duration timeUntilFailover(NodeView view, Duration now) {
    var lease = view.leaseUntil().minus(now);
    if (view.record().filter(ClusterRecord::hasHeartbeats).isEmpty()) {
      return lease;
    }
    var timing = ElectionTiming.of(view.settings().detection());
    var patience = Collections.max(List.of(timing.suspicion(), timing.raceBackoff()));
    return Collections.min(List.of(lease, patience));
  }

  private static boolean hasQuorumWithout(NodeId self, NodeView view, ClusterRecord record) {
    return record.isMajority(
        view.members().keySet().stream()
            .filter(it -> !it.equals(self) && view.statusIfReachable(it).isPresent())
            .collect(Collectors.toSet()));
  }

  /**
   * The reachable members that must report the pause before the restart, and have not. A member
   * that is being added is exempt: it has no vote, and gets no heartbeat until the leader has
   * restarted.
   */
  public static List<NodeId> notPaused(NodeView view) {
    return view.members().keySet().stream()
        .filter(it ->
            view.store().isPresent()
                || view.record().filter(record -> !record.voterNodes().contains(it)).isEmpty())
        .filter(it -> view.statusIfReachable(it).filter(status -> !status.paused()).isPresent())
        .toList();
  }
}
