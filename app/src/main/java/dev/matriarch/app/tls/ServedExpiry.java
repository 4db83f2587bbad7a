package dev.matriarch.app.tls;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import java.time.Duration;
import java.util.Optional;

/** Caches {@link Expiry#served} for the metrics, which must not wait for PostgreSQL. */
public final class ServedExpiry {
  private static final Duration REFRESH_AFTER = Duration.ofMinutes(1);

  private final Latest<Optional<Expiry>> last = new Latest<>(Optional.empty());
  private Optional<Thread> refresh = Optional.empty();
  private Duration dueAt = Duration.ZERO;

  /** Returns the last result at once, and refreshes an old one in the background. */
  public synchronized Optional<Expiry> get(AgentSettings settings) {
    var now = HostClock.now();
    if (now.compareTo(dueAt) >= 0 && refresh.filter(Thread::isAlive).isEmpty()) {
      dueAt = now.plus(REFRESH_AFTER);
      // On a hung disk a virtual thread would hold one of the few carriers.
      var thread = Thread.ofPlatform().daemon().name("certificate");
      refresh = Optional.of(thread.start(() -> last.set(Expiry.served(settings))));
    }
    return last.get();
  }
}
