package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.process.RunningPostmaster;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** The logins, queries and signals of a fence on a running standby, without their effects. */
public record FenceRehearsal(StandbyFence fence) {
  /** Longer than in a fence: a busy host is not a broken one. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * Opens new sessions with the fence's own logins, as the fence does when it has lost its
   * sessions. Those that are kept open would hide a login that no longer works.
   *
   * @return what failed
   * @throws SQLException if a login or a query fails
   */
  public Optional<String> run() throws SQLException {
    var target = fence.target();
    try (var sessions = new FenceSessions(target.superuser(), target.replication())) {
      sessions.open(TIMEOUT, TIMEOUT);
      var state = sessions.state();
      var _ = sessions.identify();
      if (RunningPostmaster.find(target.dataDir())
          .filter(it -> it.process().signal(PosixCalls.NO_SIGNAL))
          .isEmpty()) {
        return Optional.of("could not signal the postmaster of " + target.dataDir());
      }
      return state.startup().filter(it -> it.signal(PosixCalls.NO_SIGNAL)).isEmpty()
          ? Optional.of("could not find or signal the startup process")
          : Optional.empty();
    }
  }
}
