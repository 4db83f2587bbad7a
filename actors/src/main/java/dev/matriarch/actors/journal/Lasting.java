package dev.matriarch.actors.journal;

import java.time.Duration;
import java.util.Optional;

/** A condition that is logged once, when it has lasted for a while. */
final class Lasting {
  private final Duration atLeast;
  private Optional<Duration> since = Optional.empty();
  private boolean logged;

  Lasting(Duration atLeast) {
    this.atLeast = atLeast;
  }

  boolean isNews(boolean holds, Duration now) {
    since = holds ? since.or(() -> Optional.of(now)) : Optional.empty();
    var lasts = since.filter(it -> now.minus(it).compareTo(atLeast) >= 0).isPresent();
    var news = lasts && !logged;
    logged = lasts;
    return news;
  }
}
