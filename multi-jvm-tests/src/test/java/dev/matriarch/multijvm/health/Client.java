package dev.matriarch.multijvm.health;

import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.Target;
import dev.matriarch.testkit.WriteLog;
import java.sql.SQLException;
import java.time.Duration;

/** An application that opens a new connection for each attempt to read and to commit. */
record Client(Target target, WriteLog log) {
  private static final Duration STALE_AFTER = Duration.ofSeconds(5);

  enum Service {
    NOTHING,
    STALE_READS,
    READS,
    COMMITS
  }

  record Attempt(Service service, boolean isStandby, String error) {
    boolean reads() {
      return service != Service.NOTHING;
    }

    boolean commits() {
      return service == Service.COMMITS;
    }

    @Override
    public String toString() {
      return error.isEmpty() ? service.name() : "%s (%s)".formatted(service, error);
    }
  }

  Attempt attempt() {
    var before = System.nanoTime() - STALE_AFTER.toNanos();
    var due =
        log.acknowledgements().all().stream()
            .filter(it -> it.acknowledged() < before)
            .mapToLong(AcknowledgedRow::id)
            .max()
            .orElse(0);
    var service = Service.NOTHING;
    try (var link = target.connect()) {
      var newest = Long.parseLong(link.ask("SELECT coalesce(max(id), 0) FROM trial"));
      service = newest < due ? Service.STALE_READS : Service.READS;
      if (link.ask("SELECT pg_is_in_recovery()").equals("t")) {
        return new Attempt(service, true, "");
      }
      log.write(link, "new connection");
      return new Attempt(Service.COMMITS, false, "");
    } catch (SQLException e) {
      return new Attempt(service, false, String.valueOf(e.getMessage()));
    }
  }
}
