package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How long the planned shutdown of a primary waits for its WAL senders.
 *
 * @param limit applies before the shutdown checkpoint, and again after it
 * @param dispensable the PIDs of the senders of logical slots that the next leader has. Their
 *     consumers get the remaining changes from there, and are not waited for
 * @param awaited the members to whose WAL senders the limit does not apply
 */
public record WalSenderWait(Duration limit, Set<Integer> dispensable, Set<NodeId> awaited) {
  /** The last WAL holds no acknowledged commit. */
  private static final Duration SYNCHRONOUS = Duration.ofSeconds(1);

  private static final Duration ASYNCHRONOUS = Duration.ofSeconds(5);

  public static WalSenderWait of(NodeState node) {
    // After a restart this member is still the leader, and a switchover has checked its successor's
    // lag. An agent that stops may take the only copy of recent commits with it.
    var mayLoseCommits =
        node.stop().asked() && node.syncSet().filter(it -> it.copies() > 1).isEmpty();
    return new WalSenderWait(
        node.isSynchronous() && !mayLoseCommits ? SYNCHRONOUS : ASYNCHRONOUS,
        dispensable(node),
        mayLoseCommits ? candidates(node) : Set.of());
  }

  private static Set<NodeId> candidates(NodeState node) {
    return node.members().all().values().stream()
        .filter(it -> !it.node().equals(node.self()) && it.tags().mayLead())
        .map(MemberStatus::node)
        .collect(Collectors.toSet());
  }

  private static Set<Integer> dispensable(NodeState node) {
    var kept =
        node.handover()
            .map(SwitchoverOrder::successor)
            .or(() -> node.stop().asked() ? AgentStopRules.successor(node) : Optional.empty())
            .flatMap(node.members()::of)
            .map(MemberStatus::readySlots)
            .orElse(Set.of());
    return node.postgres().status().stream()
        .flatMap(it -> it.slots().stream())
        .filter(it -> kept.contains(it.name()))
        .flatMap(it -> it.sender().stream())
        .collect(Collectors.toSet());
  }
}
