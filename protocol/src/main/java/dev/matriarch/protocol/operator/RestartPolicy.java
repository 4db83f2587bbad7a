package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;

/** Whether a member's PostgreSQL may be restarted or rebuilt when an operator asks for it. */
public final class RestartPolicy {
  /** How the refusal begins if the request's own conditions exclude the member. */
  public static final String NOT_MET = "conditions are not met: ";

  /**
   * The refusal of a reinitialization without {@code force}. patronictl matches the end of this
   * text.
   */
  public static final String COPYING = "creating replica already in progress";

  private RestartPolicy() {}

  /** Why the restart is refused, or empty if it is allowed. */
  public static Optional<String> obstacle(
      Conditions wanted, MemberStatus member, Optional<Integer> version) {
    if (member.postgres().isEmpty()) {
      return Optional.of("this member is a witness without PostgreSQL");
    }
    if (member.state() == PgState.STARTING) {
      return Optional.of("PostgreSQL is starting");
    }
    if (wanted.role().filter(it -> it != roleOf(member)).isPresent()) {
      return Optional.of(NOT_MET + "the member has a different role");
    }
    if (wanted.olderThan().isPresent()
        && version.filter(it -> it < wanted.olderThan().get()).isEmpty()) {
      return Optional.of(NOT_MET + "the PostgreSQL version is not older");
    }
    return wanted.pending() && !member.pendingRestart()
        ? Optional.of(NOT_MET + "no restart is pending")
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
  public static Optional<String> obstacleToRebuild(
      MemberStatus member, Optional<MemberStatus> leader, boolean busy, boolean force) {
    if (member.postgres().isEmpty()) {
      return Optional.of("this member is a witness without PostgreSQL");
    }
    if (leader.isEmpty()) {
      return Optional.of("Cluster has no leader, can not reinitialize");
    }
    if (leader.get().node().equals(member.node())) {
      return Optional.of("I am the leader, can not reinitialize");
    }
    return busy && !force ? Optional.of(COPYING) : Optional.empty();
  }
}
