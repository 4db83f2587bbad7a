package dev.matriarch.protocol.response;

import java.time.Duration;
import java.util.List;

/**
 * {@code POST /check-switchover}: what a switchover would discard.
 *
 * @param warnings sentences of one line each
 */
public record SwitchoverCheck(List<String> warnings) {
  /** The agent begins no query after this time, and names the databases that it has left out. */
  public static final Duration SEARCH_TIME = Duration.ofSeconds(10);

  /** Leaves time for the last login and query. */
  public static final Duration TIMEOUT = SEARCH_TIME.plusSeconds(10);
}
