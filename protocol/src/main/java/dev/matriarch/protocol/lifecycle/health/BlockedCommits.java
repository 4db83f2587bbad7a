package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import java.util.Optional;
import java.util.Set;

/** Notices commits that wait for good, which the agent's own test commits do not. */
public final class BlockedCommits {
  private static final Set<String> CONFIRMING = Set.of("sync", "quorum");

  private BlockedCommits() {}

  /** Judged by the primary's own connections, because a standby can outlive its agent. */
  public static Optional<Condition> of(NodeState node) {
    if (!node.dynamic().synchronous().requiresStandby(node.record())
        || !node.holdsLease()
        || node.isPaused()
        || node.postgres().primary().isEmpty()) {
      return Optional.empty();
    }
    return node.postgres()
        .status()
        .filter(it ->
            it.walSenders().stream().noneMatch(sender -> CONFIRMING.contains(sender.syncState())))
        .map(_ -> ConditionCode.COMMITS_BLOCKED.of("has no synchronous standby, so commits wait"))
        .map(it ->
            it.advise(
                "Start or repair a standby. To commit without one, run `matriarch edit-config -s"
                    + " synchronous_mode_strict=false`"));
  }
}
