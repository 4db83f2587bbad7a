package dev.matriarch.app.tls;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.Latest;
import java.time.Duration;
import java.util.Optional;

/** Caches {@link Expiry#served} for the metrics, which must not wait for PostgreSQL. */
public final class ServedExpiry {
  private static final Duration REFRESH_AFTER = Duration.ofMinutes(1);

  private final Latest<Optional<Expiry>> last = new Latest<>(Optional.empty());
  private Optional<BackgroundTask> refresh = Optional.empty();
  private Duration dueAt = Duration.ZERO;

  /** Returns the last result at once, and refreshes an old one in the background. */
  public synchronized Optional<Expiry> get(AgentSettings settings) {
    var now = HostClock.now();
    if (now.compareTo(dueAt) >= 0 && refresh.filter(BackgroundTask::isAlive).isEmpty()) {
      dueAt = now.plus(REFRESH_AFTER);
      refresh =
          Optional.of(BackgroundTask.start("certificate", () -> last.set(Expiry.served(settings))));
    }
    return last.get();
  }
}
