package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * The progress of a forced candidate that fetches the WAL of its voters.
 *
 * @param advancedAt when the campaign began, or the candidate's position last advanced
 * @param reached that position, once it is known
 * @param announceAt when to tell the voters again that the campaign continues
 */
public record ForcedFetch(Duration advancedAt, Optional<Position> reached, Duration announceAt) {
  public ForcedFetch advanced(Duration now, Optional<Position> position) {
    return new ForcedFetch(now, position, announceAt);
  }

  public ForcedFetch announcedUntil(Duration next) {
    return new ForcedFetch(advancedAt, reached, next);
  }
}
