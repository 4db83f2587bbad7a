package dev.matriarch.protocol.operator.request;

import java.time.Duration;
import java.util.Optional;

/**
 * Asks a member to restart its PostgreSQL cleanly.
 *
 * @param conditions the restart is refused unless they hold
 * @param timeout how long the reply waits for the server to start; empty for the default
 */
public record RestartRequest(Conditions conditions, Optional<Duration> timeout)
    implements OperatorRequest {

  /**
   * The conditions of a restart; all that are given must hold.
   *
   * @param role the role that the member must have
   * @param olderThan the running version must be below this {@code server_version_num}, 170002 for
   *     17.2
   * @param pending a changed parameter must be waiting for a restart
   */
  public record Conditions(Optional<Role> role, Optional<Integer> olderThan, boolean pending) {}

  public enum Role {
    PRIMARY,
    STANDBY_LEADER,
    REPLICA
  }
}
