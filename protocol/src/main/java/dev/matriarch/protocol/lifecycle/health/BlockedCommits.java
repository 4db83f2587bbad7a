package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.postgres.InstanceStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Notices commits that wait for good, which the agent's own test commits do not. */
public final class BlockedCommits {
  private static final Set<String> CONFIRMING = Set.of("sync", "quorum");

  /** Longer than a standby under load takes to reply. */
  private static final Duration SILENT_AFTER = Duration.ofSeconds(8);

  private BlockedCommits() {}

  public static Optional<Condition> of(NodeState node, Duration now) {
    if (!exist(node, now)) {
      return Optional.empty();
    }
    return Optional.of(
        ConditionCode.COMMITS_BLOCKED
            .of("has no synchronous standby, so commits wait")
            .advise(
                "Start or repair a standby. If that needs SQL on the primary, first run `SET"
                    + " synchronous_commit = local`. To commit without a standby, run `matriarch"
                    + " edit-config -s synchronous_mode_strict=false`"));
  }

  /** Judged by the primary's own connections, because a standby can outlive its agent. */
  static boolean exist(NodeState node, Duration now) {
    return node.dynamic().synchronous().requiresStandby(node.record())
        && node.holdsLease()
        && !node.isPaused()
        && node.postgres().primary().isPresent()
        && (node.postgres().status().filter(BlockedCommits::hasStandby).isEmpty()
            || areAllSilent(node, now));
  }

  private static boolean hasStandby(InstanceStatus primary) {
    return primary.walSenders().stream().anyMatch(it -> CONFIRMING.contains(it.syncState()));
  }

  /** If packets are dropped, the connections remain until {@code wal_sender_timeout}. */
  private static boolean areAllSilent(NodeState node, Duration now) {
    var standbys = node.readings().sync().standbys();
    return !standbys.isEmpty()
        && standbys.stream()
            .allMatch(it ->
                it.suspectedSince()
                    .filter(since -> now.minus(since).compareTo(SILENT_AFTER) >= 0)
                    .isPresent());
  }
}
