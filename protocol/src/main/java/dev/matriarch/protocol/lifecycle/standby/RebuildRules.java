package dev.matriarch.protocol.lifecycle.standby;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.RebuildWait;
import dev.matriarch.protocol.lifecycle.sync.CatchUpRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.Progress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides when a rewind or clone may begin. Either makes the local data useless to an election
 * until it has finished, and that data may be the only copy of a commit besides the leader's.
 *
 * <p>A member that the synchronous set names therefore waits until the leader has removed it, which
 * the leader does once other standbys have its commits. It waits only while another standby makes
 * progress toward that, and at most for {@code synchronous_catchup_timeout}, because commits may be
 * waiting for this repair.
 *
 * <p>The member decides from the record and the others' status. It needs no answer from the leader,
 * which may be an older agent or Patroni.
 */
public final class RebuildRules {
  private RebuildRules() {}

  /** Returns {@code intended}, or a {@code Stay} if it is a repair that has to wait. */
  public static Decision restrict(NodeTurn turn, Instance instance, Decision intended) {
    var before = turn.cures.rebuild().filter(it -> isCurrent(it, turn.node(), instance));
    turn.cures = turn.cures.withRebuild(before.map(it -> it.because(Optional.empty())));
    if (intended.operation().filter(Operation::rebuildsData).isEmpty()
        || !(instance instanceof Instance.Stopped)) {
      return intended;
    }
    var node = turn.node();
    if (!isCountedOn(node)) {
      return intended;
    }
    var standbys = substitutes(node);
    var wait = advanced(turn, before, standbys);
    var awaited = awaited(node, standbys);
    var timeout = turn.scaled(node.dynamic().synchronous().catchUpTimeout());
    // An agent that keeps restarting takes its place in the queue again each time.
    var longest = timeout.multipliedBy(node.members().addresses().size() + 1);
    var waits =
        !awaited.isEmpty()
            && !turn.hasCome(wait.began().plus(longest))
            && !turn.hasCome(wait.progressAt().plus(CatchUpRules.stallsAfter(node)))
            && !turn.hasCome(wait.since().plus(timeout));
    var reason = waits ? Optional.of(reason(intended, awaited)) : Optional.<String>empty();
    turn.cures = turn.cures.withRebuild(Optional.of(wait.because(reason)));
    return reason.<Decision>map(Decision.Stay::new).orElse(intended);
  }

  /** A member can be elected while it waits, because it may be the last one with some commits. */
  public static void cancelOnLeader(NodeTurn turn) {
    if (turn.tasks.asked().filter(NodeTask::rebuilds).isPresent() && turn.node().holdsLease()) {
      turn.warn("canceling the requested reinitialization: this member has become the leader");
      turn.tasks = turn.tasks.canceled();
    }
  }

  public static Optional<Condition> condition(NodeState node) {
    return node.cures()
        .rebuild()
        .flatMap(RebuildWait::reason)
        .map(ConditionCode.REBUILD_WAITING::of)
        .map(it ->
            it.advise(
                "The wait ends by itself; synchronous_catchup_timeout (%d s) limits it"
                    .formatted(node.dynamic().synchronous().catchUpTimeout().toSeconds())));
  }

  private static boolean isCurrent(RebuildWait wait, NodeState node, Instance instance) {
    var hasRejoined =
        instance instanceof Instance.Standby standby
            && standby.source().filter(it -> it.timeline() == wait.timeline()).isPresent();
    return wait.timeline() == node.timeline() && !hasRejoined;
  }

  /** While the leader is alone in the set, any member may have the only other copy of a commit. */
  private static boolean isCountedOn(NodeState node) {
    return !node.holdsLease()
        && node.syncSet().filter(it -> it.copies() == 1 || it.names(node.self())).isPresent();
  }

  /** The reachable standbys that could take this member's place in the set. */
  private static List<MemberStatus> substitutes(NodeState node) {
    var policy = node.syncPolicy(node.leader().orElse(node.self()));
    var placement = policy.placement();
    var needsRemote = policy.requiresTwoSites() && placement.isRemote(node.self());
    return node.members().all().values().stream()
        .filter(it -> isOtherStandby(node, it.node()) && CatchUpRules.mayConfirm(node, it))
        .filter(it -> needsRemote ? placement.isRemote(it.node()) : placement.admits(it.node()))
        .toList();
  }

  static boolean isOtherStandby(NodeState node, NodeId member) {
    return !member.equals(node.self())
        && !node.leader().equals(Optional.of(member))
        && !node.members().witnesses().contains(member);
  }

  /**
   * Includes the voters without a status, because an agent that has just started may have heard
   * only from the leader. They make no progress, so they delay the repair only briefly.
   */
  private static SortedSet<NodeId> awaited(NodeState node, List<MemberStatus> standbys) {
    var awaited = new TreeSet<NodeId>();
    // A member that waits for this one cannot replace it.
    standbys.stream()
        .filter(it -> it.awaitsRebuild().isEmpty() || it.node().compareTo(node.self()) < 0)
        .forEach(it -> awaited.add(it.node()));
    for (var voter : node.record().orElseThrow().voters().stores().keySet()) {
      if (isOtherStandby(node, voter) && node.members().of(voter).isEmpty()) {
        awaited.add(voter);
      }
    }
    return awaited;
  }

  private static RebuildWait advanced(
      NodeTurn turn, Optional<RebuildWait> before, List<MemberStatus> standbys) {
    var node = turn.node();
    var seen = new TreeMap<NodeId, Progress>();
    standbys.forEach(it -> seen.put(it.node(), position(it)));
    // Members that wait for each other go in the order of their names, each with its own timeout.
    var isQueued =
        standbys.stream()
            .anyMatch(it -> it.node().compareTo(node.self()) < 0 && it.awaitsRebuild().isPresent());
    if (before.isEmpty() || isQueued) {
      var began = before.map(RebuildWait::began).orElse(turn.now);
      return new RebuildWait(node.timeline(), began, turn.now, turn.now, seen, Optional.empty());
    }
    var wait = before.get();
    var advances = standbys.stream().anyMatch(it -> makesProgress(it, wait.seen()));
    return new RebuildWait(
        wait.timeline(),
        wait.began(),
        wait.since(),
        advances ? turn.now : wait.progressAt(),
        seen,
        Optional.empty());
  }

  /**
   * A server that is starting or being rebuilt cannot report its position. That of a connected one
   * stands still once it has caught up, and while it receives a timeline's first segment again.
   */
  private static boolean makesProgress(MemberStatus standby, Map<NodeId, Progress> seen) {
    return standby.streams()
        || standby.rebuilding().isPresent()
        || standby.state() == PgState.STARTING
        || (standby.newest().isPresent() && !position(standby).equals(seen.get(standby.node())));
  }

  private static Progress position(MemberStatus standby) {
    return new Progress(standby.received(), standby.replayed(), Optional.empty());
  }

  private static String reason(Decision rebuild, SortedSet<NodeId> awaited) {
    return ("waiting for %s to replace this member in the synchronous set before it is %s, because"
            + " a failover may still need its data")
        .formatted(
            awaited.stream().map(NodeId::value).collect(Collectors.joining(" or ")),
            rebuild instanceof Decision.Rewind ? "rewound" : "reinitialized");
  }
}
