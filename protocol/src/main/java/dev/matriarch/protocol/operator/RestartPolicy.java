package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.List;
import java.util.Optional;

/** Whether a member's PostgreSQL may be restarted or rebuilt when an operator asks for it. */
public final class RestartPolicy {
  /** patronictl matches the end of this text. */
  private static final String CLONING = "creating replica already in progress";

  private RestartPolicy() {}

  /**
   * Why the restart is refused, or empty if it is allowed. The leader is no replica, even before
   * its promotion or while its PostgreSQL is down.
   */
  public static Optional<OperatorAnswer> obstacle(
      Conditions wanted, MemberStatus member, boolean leads) {
    if (member.postgres().isEmpty()) {
      return refused("this member is a witness without PostgreSQL");
    }
    if (member.state() == PgState.STARTING) {
      return refused("PostgreSQL is starting");
    }
    if (wanted
        .role()
        .filter(it -> it != roleOf(member) || (leads && it == Role.REPLICA))
        .isPresent()) {
      return notMet("the member has a different role");
    }
    if (wanted.olderThan().isPresent()
        && member.serverVersion().filter(it -> it < wanted.olderThan().get()).isEmpty()) {
      return notMet("the PostgreSQL version is not older");
    }
    return wanted.pending() && !member.pendingRestart()
        ? notMet("no restart is pending")
        : Optional.empty();
  }

  private static Role roleOf(MemberStatus member) {
    return switch (member.role()) {
      case PRIMARY -> Role.PRIMARY;
      case STANDBY_LEADER -> Role.STANDBY_LEADER;
      case REPLICA, DEMOTED, UNINITIALIZED -> Role.REPLICA;
    };
  }

  /** Why the reinitialization is refused, or empty if it is allowed. */
  public static Optional<OperatorAnswer> obstacleToRebuild(
      MemberStatus member, Optional<MemberStatus> leader, boolean busy, boolean force) {
    if (member.postgres().isEmpty()) {
      return refused("this member is a witness without PostgreSQL");
    }
    if (leader.isEmpty()) {
      return refused("Cluster has no leader, can not reinitialize");
    }
    if (leader.get().node().equals(member.node())) {
      return refused("I am the leader, can not reinitialize");
    }
    if (!force && member.streams() && isDamaged(leader.get()) && !isDamaged(member)) {
      return refused(
          "the leader %1$s has damaged pages, so a clone may fail, and %2$s may have the last good copy. Switch over first, or run: matriarch reinit %2$s --force"
              .formatted(leader.get().node(), member.node()));
    }
    return obstacleWhile(busy, force);
  }

  private static boolean isDamaged(MemberStatus member) {
    return member.conditions().orElse(List.of()).stream()
        .anyMatch(it -> it.has(ConditionCode.DAMAGED_PAGES));
  }

  /** A clone or rewind that was requested or is running is canceled only by force. */
  public static Optional<OperatorAnswer> obstacleWhile(boolean rebuilding, boolean force) {
    return rebuilding && !force
        ? refused(CLONING).map(it -> it.with(RefusalCode.CLONE_IN_PROGRESS))
        : Optional.empty();
  }

  private static Optional<OperatorAnswer> notMet(String why) {
    return refused("conditions are not met: " + why)
        .map(it -> it.with(RefusalCode.CONDITIONS_NOT_MET));
  }

  private static Optional<OperatorAnswer> refused(String why) {
    return Optional.of(new OperatorAnswer(OperatorAnswer.Result.FAILED, why));
  }
}
