package dev.matriarch.protocol.lifecycle.state.server;

import dev.matriarch.protocol.model.Lsn;
import java.time.Duration;
import java.util.Optional;

/**
 * A replica that should be replaying WAL, and is not.
 *
 * @param replayed the highest position seen, also before a crash; zero if there was none
 * @param cause what PostgreSQL has last logged about it
 * @param gapSince since when the leader is known to have removed the WAL that it needs
 */
public record Stall(
    Duration since, Lsn replayed, Optional<String> cause, Optional<Duration> gapSince) {

  public boolean hasLasted(Duration time, Duration now) {
    return now.minus(since).compareTo(time) >= 0;
  }

  public Stall with(String logged) {
    return new Stall(since, replayed, Optional.of(logged), gapSince);
  }

  public Stall gapFound(Duration now) {
    return new Stall(since, replayed, cause, gapSince.or(() -> Optional.of(now)));
  }
}
