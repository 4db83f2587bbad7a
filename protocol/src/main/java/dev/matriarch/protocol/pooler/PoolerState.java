package dev.matriarch.protocol.pooler;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * What an agent knows about one PgBouncer process. A hold is the leader's request to pause it while
 * the primary is stopped.
 */
public record PoolerState(Routing routing, Pause pause) {
  public static final PoolerState INITIAL =
      new PoolerState(
          new Routing(Optional.empty(), Optional.empty(), Optional.empty(), Duration.ZERO, false),
          Pause.of(Phase.OPEN, 0, Duration.ZERO));

  /**
   * Where it sends its clients.
   *
   * @param primary the last known primary, which is in the agent's file
   * @param target what PgBouncer has shown last
   * @param failure of the last command
   * @param checkAt when the target is read again, or a failed command repeated
   * @param isStale connections to the previous target may remain
   */
  public record Routing(
      Optional<Endpoint> primary,
      Optional<Endpoint> target,
      Optional<String> failure,
      Duration checkAt,
      boolean isStale) {
    boolean routes() {
      return failure.isEmpty() && primary.isPresent() && target.equals(primary);
    }
  }

  /** The progress of pausing PgBouncer. */
  public enum Phase {
    OPEN,
    /** The hold file and the script are in place. */
    PREPARED,
    /** {@code PAUSE} has not answered yet. */
    REQUESTED,
    CONFIRMED,
    /** It may be paused by this agent or an earlier one, but no answer will come. */
    UNCONFIRMED,
    /** An operator has paused it, so the agent does not resume it. */
    BY_OPERATOR
  }

  /**
   * The pause for one hold.
   *
   * @param hold its number; kept afterwards, so that each hold causes at most one pause
   * @param quietSince since when no login has been seen
   * @param countedAt when the logins were last counted
   */
  public record Pause(
      Phase phase,
      long hold,
      Duration deadline,
      Optional<Duration> quietSince,
      Duration countedAt) {
    static Pause of(Phase phase, long hold, Duration deadline) {
      return new Pause(phase, hold, deadline, Optional.empty(), Duration.ZERO);
    }

    Pause in(Phase next) {
      return new Pause(next, hold, deadline, quietSince, countedAt);
    }
  }

  /** The state of an agent that finds the hold file of an earlier one. */
  public static PoolerState takingOver(long hold, Duration deadline, Duration now) {
    // After a reboot, the deadline is from another clock.
    var latest = Collections.min(List.of(deadline, now.plus(PoolerRules.PAUSE_MAX)));
    return new PoolerState(INITIAL.routing, Pause.of(Phase.UNCONFIRMED, hold, latest));
  }

  public PoolerReport report() {
    var state =
        switch (pause.phase) {
          case OPEN -> PoolerReport.State.OPEN;
          case PREPARED, REQUESTED, UNCONFIRMED -> PoolerReport.State.PAUSING;
          case CONFIRMED, BY_OPERATOR -> PoolerReport.State.PAUSED;
        };
    return new PoolerReport(routing.routes() ? state : PoolerReport.State.UNAVAILABLE, pause.hold);
  }
}
