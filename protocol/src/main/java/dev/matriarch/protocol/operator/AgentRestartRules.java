package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.NodeView;
import java.time.Duration;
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
      var available = view.leaseUntil().minus(now);
      return available.compareTo(needed) < 0
          ? Optional.of(
              "a failover would start after %d s, and the restart may take %d s"
                  .formatted(Math.max(0, available.toSeconds()), needed.toSeconds()))
          : Optional.empty();
    }
    return view.record()
        .filter(ClusterRecord::isElected)
        .filter(record -> !hasQuorumWithout(view.self().node(), view, record))
        .map(_ -> "the other members have no quorum without this agent");
  }

  private static boolean hasQuorumWithout(NodeId self, NodeView view, ClusterRecord record) {
    return record.isMajority(
        view.members().keySet().stream()
            .filter(it -> !it.equals(self) && view.heard(it).isPresent())
            .collect(Collectors.toSet()));
  }
}
