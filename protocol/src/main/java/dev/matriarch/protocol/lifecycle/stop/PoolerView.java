package dev.matriarch.protocol.lifecycle.stop;

import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerGoal;
import dev.matriarch.protocol.pooler.PoolerRules;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reduces the node's state to what the {@link PoolerRules} decide on. */
public final class PoolerView {
  private PoolerView() {}

  /**
   * Whether the primary is elsewhere than at {@code target}, or this member is alone and has no
   * connection to one. Needs no known leader.
   */
  public static boolean missesPrimary(NodeState node, Endpoint target) {
    var others =
        node.members().all().values().stream()
            .filter(it -> !it.node().equals(node.self()))
            .toList();
    var primaries =
        others.stream()
            .filter(it -> it.role() == PgRole.PRIMARY && it.state() == PgState.RUNNING)
            .flatMap(it -> it.postgres().stream())
            .toList();
    if (node.holdsLease() || node.isPaused()) {
      return false;
    }
    if (!primaries.isEmpty()) {
      return !primaries.contains(target);
    }
    return others.isEmpty()
        && node.leader().isEmpty()
        && node.postgres().primary().isEmpty()
        && node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isEmpty();
  }

  /** The goal of the PgBouncer beside the server whose address is {@code own}. */
  public static PoolerGoal of(NodeState node, Endpoint own) {
    var leader = node.leaderStatus().filter(_ -> !node.holdsLease());
    var primary =
        node.holdsLease()
            ? Optional.of(own).filter(_ -> node.servesAsLeader() && !node.followsSource())
            : leader
                .filter(it -> it.role() == PgRole.PRIMARY && it.runsOn(node.timeline()))
                .flatMap(MemberStatus::postgres);
    var hold = node.holdsLease() ? node.publishedHold() : leader.flatMap(MemberStatus::hold);
    return new PoolerGoal(primary, hold, node.stop().asked() && !hasOtherCandidate(node));
  }

  /**
   * The members that may have pools on the primary. One that is unreachable counts, because its
   * PgBouncer may keep running.
   */
  public static int poolingMembers(NodeState node) {
    var members = new HashSet<>(node.members().addresses().keySet());
    members.add(node.self());
    members.addAll(
        node.record()
            .filter(ClusterRecord::hasVoters)
            .map(ClusterRecord::voterNodes)
            .orElse(node.member().configured()));
    members.removeAll(node.members().witnesses());
    return members.size();
  }

  /** The {@code max_connections} of members that have not restarted since it was changed. */
  public static Stream<String> runningMaxConnections(NodeState node) {
    return node.members().all().values().stream()
        .flatMap(it -> it.pendingParameters().orElse(List.of()).stream())
        .filter(it -> it.name().equals("max_connections"))
        .map(PendingParameter::oldValue);
  }

  /** False when the whole cluster is being shut down, or is down already. */
  static boolean hasOtherCandidate(NodeState node) {
    return otherServers(node).anyMatch(it -> !isStopping(it));
  }

  /** Whether the other members with PostgreSQL, at least one, are all stopping right now. */
  static boolean isClusterStopping(NodeState node) {
    return otherServers(node).findAny().isPresent() && !hasOtherCandidate(node);
  }

  private static Stream<MemberStatus> otherServers(NodeState node) {
    return node.members().all().values().stream()
        .filter(it -> !it.node().equals(node.self()) && it.postgres().isPresent());
  }

  private static boolean isStopping(MemberStatus member) {
    return member.ability().filter(it -> it.hindrances().contains(Hindrance.STOPPING)).isPresent();
  }
}
