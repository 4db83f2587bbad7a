package dev.matriarch.protocol.lifecycle.state.server;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * What the agent has done on its own to repair its server.
 *
 * @param stops restarts, and switchovers away from an unreachable primary
 * @param starts of a standby that was found stopped
 * @param needed why a background job needs a restart of the standby
 */
@RecordBuilder
public record Cures(
    Streak reconnects,
    Streak stops,
    Streak starts,
    Optional<String> needed,
    Check check,
    Optional<RebuildWait> rebuild)
    implements CuresBuilder.With {

  public static final Cures NONE =
      new Cures(
          Streak.NONE, Streak.NONE, Streak.NONE, Optional.empty(), Check.NONE, Optional.empty());

  /** Whether PostgreSQL would start again. The result holds {@code until} that time. */
  public record Check(boolean running, Optional<String> failure, Duration until) {
    public static final Check NONE = new Check(false, Optional.empty(), Duration.ZERO);
  }

  public Cures needing(Optional<String> why) {
    return withNeeded(why);
  }

  public Cures with(Check next) {
    return withCheck(next);
  }
}
