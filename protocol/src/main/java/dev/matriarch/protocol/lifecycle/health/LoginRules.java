package dev.matriarch.protocol.lifecycle.health;

import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Health;
import dev.matriarch.protocol.lifecycle.state.server.Logins;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.server.Service;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;

/** Judges the local server by what a new session gets. The agent's own session proves little. */
public final class LoginRules {

  private static final Duration EVERY = Duration.ofSeconds(5);
  private static final Duration IN_DOUBT_EVERY = Duration.ofSeconds(1);
  private static final Duration CONFIRMED_AFTER = Duration.ofSeconds(2);

  /** A peak of load, or a change of the password, is shorter. */
  private static final Duration REPORT_AFTER = Duration.ofSeconds(10);

  private static final Duration STABLE_AFTER = Duration.ofSeconds(10);

  /** A primary that never calms down still needs its standbys. */
  private static final Duration UNSTABLE_AT_MOST = Duration.ofMinutes(2);

  private LoginRules() {}

  /** The time between test connections to a member, which may be this one; empty for none. */
  public static Optional<Duration> interval(NodeState node, NodeId member) {
    var health = node.health();
    if (!member.equals(node.self())) {
      return node.members()
          .of(member)
          .filter(it -> it.state() == PgState.RUNNING && it.postgres().isPresent())
          .map(_ -> health.reach().misses(member) ? IN_DOUBT_EVERY : EVERY);
    }
    var isInDoubt =
        health.logins().last().isEmpty()
            || health.logins().fault().filter(LoginFault::isOutage).isPresent()
            || health.reach().cutOffSince().isPresent();
    return Optional.of(isInDoubt ? IN_DOUBT_EVERY : EVERY).filter(_ -> runs(node));
  }

  private static boolean runs(NodeState node) {
    return node.reported().state() == PgState.RUNNING
        && node.postgres().shuttingDownSince().isEmpty();
  }

  /** After each decision. */
  public static void advance(NodeTurn turn, Instance instance) {
    var node = turn.node();
    var health = turn.health;
    // A quick crash recovery shows only as one lost connection.
    var hasLapsed =
        node.holdsLease()
            && (instance instanceof Instance.Unresponsive
                || turn.reported.state() == PgState.CRASHED
                || (instance instanceof Instance.Starting && turn.work.isIdle()));
    var isRecovering =
        turn.work.is(Operation.START_PRIMARY) && health.lapses().isWithin(STABLE_AFTER, turn.now);
    turn.health =
        new Health(
            runs(node) ? health.logins() : Logins.NONE,
            health.reach(),
            lastSeen(node, instance),
            hasLapsed || isRecovering
                ? health.lapses().again(STABLE_AFTER, turn.now)
                : health.lapses());
  }

  private static Service lastSeen(NodeState node, Instance instance) {
    if (!runs(node) || node.isForeign(instance) || node.hasSupersededData()) {
      return Service.AS_OBSERVED;
    }
    if (node.postgres().status().isPresent()) {
      return node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent()
          ? Service.STREAMING
          : Service.RUNNING;
    }
    var before = node.health().lastSeen();
    var hasSource =
        node.fenceState() == HaView.FenceState.OPEN
            && node.leader().filter(it -> !node.health().reach().misses(it)).isPresent();
    return before == Service.STREAMING && !hasSource ? Service.RUNNING : before;
  }

  /** Why no client gets a session. Storage may stall for as long as the operator allows. */
  public static Optional<String> outage(NodeState node) {
    var logins = node.health().logins();
    var isSilent = logins.fault().equals(Optional.of(LoginFault.SILENT));
    var limit = isSilent ? node.dynamic().commitTimeout() : CONFIRMED_AFTER;
    return logins
        .outageFor(limit)
        .filter(_ -> limit.isPositive())
        .map(it -> "new connections fail: " + it.why());
  }

  /** For the health checks. */
  public static Service service(NodeState node, Duration now) {
    if (staysDown(node, now) || outage(node).isPresent() || ReachRules.isOutage(node, now)) {
      return Service.FAILING;
    }
    var logins = node.health().logins();
    var isAlive =
        logins.last().isPresent()
            && now.minus(logins.at()).compareTo(Logins.ANSWER_HOLDS) < 0
            && logins.fault().filter(it -> it.isOutage() || !it.isAnswer()).isEmpty();
    return node.postgres().status().isEmpty() && isAlive
        ? node.health().lastSeen()
        : Service.AS_OBSERVED;
  }

  /** A leader keeps passing its checks during a short restart, so that clients just reconnect. */
  private static boolean staysDown(NodeState node, Duration now) {
    var instance = node.instance(now);
    return (node.isPaused()
            && instance.isDown()
            && node.work().isIdle()
            && !node.work().stoppedByAgent())
        || node.writes()
            .downtime()
            .lasting(instance, node.work().busy(), now)
            .or(() -> node.postgres().shuttingDownSince().map(now::minus))
            .filter(it -> it.compareTo(REPORT_AFTER) >= 0)
            .isPresent();
  }

  public static Optional<Access> access(NodeState node, Duration now) {
    var health = node.health();
    if (health.reach().peers().isEmpty()) {
      return Optional.empty();
    }
    var reaches = new TreeSet<>(node.members().all().keySet());
    var misses = new TreeSet<>(reaches);
    reaches.removeIf(it -> !health.reach().reaches(it));
    misses.removeIf(it -> !health.reach().misses(it));
    var isUnstable =
        health.lapses().isWithin(STABLE_AFTER, now)
            && now.minus(health.lapses().first()).compareTo(UNSTABLE_AT_MOST) < 0;
    return Optional.of(
        new Access(reaches, misses, health.logins().accepted().isPresent(), isUnstable));
  }

  public static Optional<Condition> condition(NodeState node) {
    return outage(node)
        .map(ConditionCode.LOGINS_FAILING::of)
        .or(() ->
            node.health()
                .logins()
                .accepted()
                .filter(LoginAnswer.Accepted::readOnly)
                .map(_ ->
                    ConditionCode.COMMITS_FAILING.of(
                        "clients cannot write, because default_transaction_read_only is on")))
        .or(() ->
            node.health()
                .logins()
                .failedFor(REPORT_AFTER)
                .map(it ->
                    it.fault() == LoginFault.OVERLOADED || it.fault() == LoginFault.SILENT
                        ? ConditionCode.OVERLOADED.of("PostgreSQL is overloaded: " + it.why())
                        : ConditionCode.LOGIN_REFUSED.of("the agent cannot log in: " + it.why())));
  }
}
