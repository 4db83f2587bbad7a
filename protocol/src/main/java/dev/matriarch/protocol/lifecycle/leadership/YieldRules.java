package dev.matriarch.protocol.lifecycle.leadership;

import dev.matriarch.protocol.candidate.Candidate;
import dev.matriarch.protocol.candidate.Preference;
import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.lifecycle.health.LoginRules;
import dev.matriarch.protocol.lifecycle.health.ReachRules;
import dev.matriarch.protocol.lifecycle.report.MemberReport;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Yielding;
import dev.matriarch.protocol.lifecycle.sync.SlotRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Applies the preferences among candidates to both elections: a member does not campaign while a
 * preferred one could still win, until one deadline.
 *
 * <p>It still votes and provides its WAL, so no safety argument depends on these rules. It yields
 * under a leader too, because an election may begin before it could report a change.
 */
public final class YieldRules {

  private record Rival(NodeId node, Preference preference) {}

  private YieldRules() {}

  /** Before each decision. */
  public static void advance(NodeTurn turn) {
    update(turn, LeadershipRules.isReleasing(turn));
  }

  /** Before the leader gives up its lease, which a failed one would otherwise win again at once. */
  static void stepDown(NodeTurn turn) {
    update(turn, true);
  }

  private static void update(NodeTurn turn, boolean stepsDown) {
    if (turn.member.witness()) {
      return;
    }
    var node = turn.node();
    var before = turn.yielding;
    var headStartEnd =
        node.leader().isPresent() || node.mode().isStopped()
            ? Optional.<Duration>empty()
            : before.headStartEnd().or(() -> Optional.of(endOfHeadStart(turn, node)));
    var isOver =
        headStartEnd
            .filter(it -> turn.hasCome(it.plus(turn.scaled(ElectionTiming.PREFERRED_TIMEOUT))))
            .isPresent();
    var isCalm = !stepsDown && isCalm(node);
    var outage = LoginRules.outage(node).or(() -> ReachRules.obstacle(node, turn.now));
    turn.yielding = before.withOutage(isCalm || isOver ? outage : outage.or(before::outage));

    var own = ownStatus(turn.node(), isCalm, turn.now);
    var observed = observed(node, own, isCalm, stepsDown);
    // A fenced member does not begin to yield, which would abort its own campaign.
    var mayBegin = stepsDown || node.orders().fenceFor().isEmpty();
    var mayYield =
        !isOver
            && (before.to().isPresent() || mayBegin)
            && (stepsDown || !node.holdsLease())
            && !isExempt(node);
    var self = new Candidate(own, observed.getOrDefault(node.self(), own));
    var rival =
        mayYield
            ? rival(node, self, observed, headStartEnd.filter(turn::hasCome).isPresent())
            : Optional.<Rival>empty();
    if (rival.isPresent()
        && headStartEnd.isPresent()
        && (before.to().isEmpty() || before.headStartEnd().isEmpty())) {
      turn.info(
          "%s is the preferred candidate, because %s; waiting for its election"
              .formatted(rival.get().node(), rival.get().preference().text()));
    }
    var stoppedLeader =
        node.record()
            .flatMap(ClusterRecord::stoppedLeader)
            .or(() -> before.stoppedLeader().filter(_ -> node.leader().isEmpty()));
    var to =
        stoppedLeader
            .filter(it -> mayYield && canReturn(node, it, own))
            .or(() -> rival.map(Rival::node));
    turn.yielding = new Yielding(to, observed, turn.yielding.outage(), headStartEnd, stoppedLeader);
  }

  /** Whether another member, the leader when the cluster was stopped, is fit to be it again. */
  private static boolean canReturn(NodeState node, NodeId leader, MemberStatus own) {
    return node.members()
        .of(leader)
        .filter(it -> !leader.equals(node.self()) && it.tags().mayLead())
        .filter(it -> it.role() != PgRole.UNINITIALIZED)
        .filter(
            it -> it.newest().flatMap(end -> own.newest().map(end::bytesBehind)).orElse(0L) <= 0)
        .isPresent();
  }

  /** There is a leader, and no sign of an election. */
  private static boolean isCalm(NodeState node) {
    return (node.holdsLease() || node.leaderStatus().isPresent())
        && !node.election().view().needsPosition()
        && node.orders().fenceFor().isEmpty();
  }

  /**
   * The head start begins when an election can. In asynchronous mode that is when the lease has
   * expired; with etcd each member waits for that by its own last read.
   */
  private static Duration endOfHeadStart(NodeTurn turn, NodeState node) {
    var end = turn.after(ElectionTiming.PREFERRED_HEAD_START);
    if (node.record().filter(ClusterRecord::hasHeartbeats).isEmpty()) {
      return end.plus(node.dynamic().loopWait());
    }
    return end.plus(node.isSynchronous() ? untilSuspected(node, turn.now) : node.dynamic().ttl());
  }

  /** A probe may show this member that the leader is gone while the others await the timeout. */
  private static Duration untilSuspected(NodeState node, Duration now) {
    return node.election()
        .view()
        .overdueSince()
        .map(it -> it.plus(node.dynamic().detection().suspicion()).minus(now))
        .filter(Duration::isPositive)
        .orElse(Duration.ZERO);
  }

  /** What the other members compare. A fence may restart the server, which forgets its backlog. */
  private static MemberStatus ownStatus(NodeState node, boolean isCalm, Duration now) {
    var standby = node.postgres().standby();
    var earlier =
        isCalm
            ? Optional.<MemberStatus>empty()
            : Optional.ofNullable(node.yielding().observed().get(node.self()));
    var received =
        standby.flatMap(it ->
            Stream.of(Optional.of(it.position().lsn()), earlier.flatMap(MemberStatus::received))
                .flatMap(Optional::stream)
                .max(Lsn::compareTo));
    return MemberStatus.builder(node.self())
        .timeline(standby.map(InstanceStatus.Standby::timeline))
        .received(received)
        .replayed(standby.flatMap(InstanceStatus.Standby::replayed))
        .slots(SlotRules.report(node))
        .ability(Optional.of(MemberReport.ability(node, now)))
        .build();
  }

  /**
   * Bridges the gaps in the members' reports. A server that goes down under a leader is forgotten,
   * but during an election it may only be restarting for its fence. A leader that steps down also
   * counts on standbys that accept no connections, and whose position only a fence can read.
   */
  private static Map<NodeId, MemberStatus> observed(
      NodeState node, MemberStatus own, boolean isCalm, boolean stepsDown) {
    var before = node.yielding().observed();
    var observed = new HashMap<NodeId, MemberStatus>();
    for (var status : node.members().all().values()) {
      var earlier = before.get(status.node());
      if (status.newest().isPresent() || (earlier == null && stepsDown)) {
        observed.put(status.node(), status);
      } else if (earlier != null && (!isCalm || Candidate.of(status).isEligible())) {
        observed.put(status.node(), earlier);
      }
    }
    observed.put(
        node.self(), own.newest().isPresent() ? own : before.getOrDefault(node.self(), own));
    return Collections.unmodifiableMap(observed);
  }

  /**
   * The choice of the leader or of an operator stands. New data has no standbys yet that could take
   * its place.
   */
  private static boolean isExempt(NodeState node) {
    return node.isChosenSuccessor()
        || node.record().flatMap(ClusterRecord::systemIdentifier).isEmpty()
        || node.record().filter(ClusterRecord::awaitsFirstLeader).isPresent();
  }

  private static Optional<Rival> rival(
      NodeState node, Candidate self, Map<NodeId, MemberStatus> observed, boolean isSettled) {
    if (keepsItsTurn(node) && self.faults().isEmpty()) {
      return Optional.empty();
    }
    var ranking = node.ranking();
    for (var status : node.members().all().values()) {
      var known = observed.get(status.node());
      if (known == null || !isOtherStandby(node, status)) {
        continue;
      }
      var other = new Candidate(status, known);
      var preference = ranking.preference(other, self);
      if (preference.isPresent()
          && other.isEligibleOnceMeasured()
          && ranking.admits(status)
          && !(isSettled && exceedsMaximumLag(node, known))) {
        return Optional.of(new Rival(status.node(), preference.get()));
      }
    }
    return Optional.empty();
  }

  /**
   * Whether only a fault of its server makes this member yield. The last leader has all WAL and the
   * original slots. After a released lease, no other preference is worth the loss of a commit.
   */
  private static boolean keepsItsTurn(NodeState node) {
    var isReleased = node.election().view().departure().filter(Departure::released).isPresent();
    return node.wasElectedLast() || (isReleased && !node.ranking().getsMissingWal());
  }

  private static boolean isOtherStandby(NodeState node, MemberStatus member) {
    var cluster = node.record().flatMap(ClusterRecord::systemIdentifier);
    return !member.node().equals(node.self())
        && !node.leader().equals(Optional.of(member.node()))
        && member.role() == PgRole.REPLICA
        && (member.systemIdentifier().isEmpty() || member.systemIdentifier().equals(cluster));
  }

  /** Such a member cannot win in asynchronous mode. A standby leader catches up from its source. */
  private static boolean exceedsMaximumLag(NodeState node, MemberStatus member) {
    if (node.isSynchronous() || node.followsSource()) {
      return false;
    }
    return node.reported()
        .local()
        .flatMap(it -> it.position())
        .map(Position::lsn)
        .flatMap(own -> member.newest().map(it -> it.bytesBehind(own)))
        .filter(it -> it > node.dynamic().maximumLagOnFailoverBytes())
        .isPresent();
  }
}
