package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Reach;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.state.WritePathVerdict;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Notices that other hosts cannot connect to the local server, and has such a leader step down.
 *
 * <p>It does so only in synchronous mode, where no member wins an election without all acknowledged
 * commits. The successor gets what it lacks through the agents.
 */
public final class ReachRules {

  /** Also the cause of the failover. */
  private static final String CUT_OFF = "no other member can connect to its PostgreSQL";

  /** Long enough for each member to try again, and to report it. */
  private static final Duration CONFIRMED_AFTER = Duration.ofSeconds(8);

  private static final Duration IN_USE_FOR = Duration.ofMinutes(10);

  /** More WAL might not be transferred before this member is a candidate again. */
  private static final long TRANSFER_MAX_BYTES = 64L << 20;

  private ReachRules() {}

  public static void advance(NodeTurn turn) {
    var reach = turn.health.reach();
    // A server that does not answer its own host has another problem, or is overloaded.
    var isCutOff = turn.health.logins().accepted().isPresent() && isBlamed(turn.node(), turn.now);
    var since = Optional.of(reach.cutOffSince().orElse(turn.now)).filter(_ -> isCutOff);
    turn.health = turn.health.with(new Reach(reach.peers(), since));
  }

  /**
   * All others fail to connect, and one of them reaches a third server, so that the fault is not
   * its own. Firewalls may shut out a witness, or shield a member that never leads.
   *
   * <p>A confirmed fault needs no third server: that may be the leader, whose loss repairs nothing.
   */
  private static boolean isBlamed(NodeState node, Duration now) {
    var self = node.self();
    var isConfirmed = hasLasted(node, CONFIRMED_AFTER, now);
    return (node.holdsLease() || node.readings().tags().mayLead())
        && others(node)
            .allMatch(
                it -> it.postgres().isEmpty() ? !Access.works(it, self) : Access.fails(it, self))
        && others(node)
            .filter(it -> Access.fails(it, self))
            .anyMatch(it ->
                isConfirmed
                    || others(node)
                        .anyMatch(third ->
                            third.state() == PgState.RUNNING && Access.works(it, third.node())));
  }

  private static Stream<MemberStatus> others(NodeState node) {
    return node.members().all().values().stream().filter(it -> !it.node().equals(node.self()));
  }

  /** In etcd, a member's report may be {@code loop_wait} old. */
  private static boolean hasLasted(NodeState node, Duration time, Duration now) {
    var isCurrent = node.record().filter(ClusterRecord::hasHeartbeats).isPresent();
    return node.health()
        .reach()
        .cutOffSince()
        .map(it -> isCurrent ? it : it.plus(node.dynamic().loopWait()))
        .filter(it -> now.minus(it).compareTo(time) >= 0)
        .isPresent();
  }

  public static Optional<String> obstacle(NodeState node, Duration now) {
    return Optional.of(CUT_OFF).filter(_ -> hasLasted(node, CONFIRMED_AFTER, now));
  }

  static boolean isOutage(NodeState node, Duration now) {
    return obstacle(node, now).isPresent() && !isInUse(node, now);
  }

  /**
   * Applications may come through another network, or through a local PgBouncer. That does not help
   * them if their commits wait for standbys that cannot connect.
   */
  private static boolean isInUse(NodeState node, Duration now) {
    var usedAt = node.health().logins().usedAt();
    return node.health().reach().cutOffSince().filter(it -> usedAt.compareTo(it) > 0).isPresent()
        && now.minus(usedAt).compareTo(IN_USE_FOR) < 0
        && !BlockedCommits.exist(node, now);
  }

  /** The verdict on a primary that commits. */
  static WritePathVerdict verdict(NodeState node, Duration now) {
    var timeout = node.dynamic().commitTimeout();
    var isDue =
        isOutage(node, now)
            && timeout.isPositive()
            && hasLasted(node, timeout, now)
            && CureRules.isUndisturbed(node)
            && CureRules.mayStop(node, now)
            && node.dynamic().synchronous().mode() != SyncMode.OFF
            && !node.election().view().dcsFull();
    return node.postgres()
        .primary()
        .filter(_ -> isDue)
        .flatMap(primary ->
            node.ranking()
                .best(
                    node.self(),
                    node.members().all().values(),
                    it ->
                        it.wouldServe()
                            && servesBetter(node, it.status(), now)
                            && getsAllCommits(node, it.status(), primary.flushed()),
                    Ranking.BY_REPORTED_POSITION))
        .<WritePathVerdict>map(it -> new WritePathVerdict.StepDown(it, CUT_OFF, false))
        .orElseGet(WritePathVerdict.Fine::new);
  }

  private static boolean servesBetter(NodeState node, MemberStatus member, Duration now) {
    return member.runsOn(node.timeline())
        && !node.isLost(member.node(), now)
        && Access.of(member).filter(Access::admits).isPresent()
        && others(node).anyMatch(it -> Access.works(it, member.node()));
  }

  /** With etcd, the members of the synchronous set go first, and this leader is one of them. */
  private static boolean getsAllCommits(NodeState node, MemberStatus member, Lsn end) {
    var canFetch =
        node.record().filter(ClusterRecord::fetchesWal).isPresent()
            && member.newest().filter(it -> it.bytesBehind(end) <= TRANSFER_MAX_BYTES).isPresent();
    return node.syncSet().filter(it -> canFetch || member.isIn(it)).isPresent();
  }

  /**
   * Whether missing WAL has to come through the agent of {@code source}. A standby that accepts no
   * clients refuses replication connections too. A delayed one was restarted by its fence, and then
   * streams only the WAL that it has replayed. One that is being rebuilt has only its kept WAL.
   */
  public static boolean fetchesThroughAgent(NodeState node, MemberStatus source) {
    return source.state() != PgState.RUNNING
        || source.tags().isDelayed()
        || node.dynamic().parameters().containsKey(Tags.DELAY)
        || node.dynamic().standbyCluster().filter(StandbyCluster::isDelayed).isPresent()
        || (Access.of(source).isPresent() && node.health().reach().misses(source.node()));
  }

  public static Optional<Condition> condition(NodeState node, Duration now) {
    var code =
        node.holdsLease() ? ConditionCode.PRIMARY_UNREACHABLE : ConditionCode.STANDBY_UNREACHABLE;
    return obstacle(node, now)
        .map(it -> isInUse(node, now) ? it + ", but applications are still using it" : it)
        .map(it ->
            code.of(it)
                .advise("Check its firewall, postgresql.listen and postgresql.connect_address."));
  }
}
