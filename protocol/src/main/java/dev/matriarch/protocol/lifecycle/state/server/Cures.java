package dev.matriarch.protocol.lifecycle.state.server;

import java.time.Duration;
import java.util.Optional;

/**
 * What the agent has done on its own to repair its server.
 *
 * @param stops restarts, and switchovers away from an unreachable primary
 * @param starts of a standby that was found stopped
 * @param needed why a background job needs a restart of the standby
 */
public record Cures(
    Streak reconnects,
    Streak stops,
    Streak starts,
    Optional<String> needed,
    Check check,
    Optional<RebuildWait> rebuild) {

  public static final Cures NONE =
      new Cures(
          Streak.NONE, Streak.NONE, Streak.NONE, Optional.empty(), Check.NONE, Optional.empty());

  /** Whether PostgreSQL would start again. The result holds {@code until} that time. */
  public record Check(boolean running, Optional<String> failure, Duration until) {
    public static final Check NONE = new Check(false, Optional.empty(), Duration.ZERO);
  }

  public Cures withReconnects(Streak next) {
    return new Cures(next, stops, starts, needed, check, rebuild);
  }

  public Cures withStops(Streak next) {
    return new Cures(reconnects, next, starts, needed, check, rebuild);
  }

  public Cures withStarts(Streak next) {
    return new Cures(reconnects, stops, next, needed, check, rebuild);
  }

  public Cures needing(Optional<String> why) {
    return new Cures(reconnects, stops, starts, why, check, rebuild);
  }

  public Cures with(Check next) {
    return new Cures(reconnects, stops, starts, needed, next, rebuild);
  }

  public Cures withRebuild(Optional<RebuildWait> next) {
    return new Cures(reconnects, stops, starts, needed, check, next);
  }
}
