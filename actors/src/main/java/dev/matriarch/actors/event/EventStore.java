package dev.matriarch.actors.event;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Keeps the {@link EventFile} current in the background. For any thread; it never blocks. */
final class EventStore {
  private static final String TASK = "store the events";
  private static final Duration RETRY_AFTER = Duration.ofSeconds(10);
  private static final Duration HUNG_AFTER = Duration.ofSeconds(30);

  private final EventFile file;

  @GuardedBy("this")
  private boolean isOutdated = true;

  @GuardedBy("this")
  private boolean isWriting;

  @GuardedBy("this")
  private Duration attemptedAt = Duration.ZERO;

  @GuardedBy("this")
  private Optional<String> failure = Optional.empty();

  EventStore(EventFile file) {
    this.file = file;
  }

  synchronized void changed(Duration now) {
    isOutdated = true;
    startIfDue(now);
  }

  /** Retries after a failure, and reports it. */
  synchronized void look(Problems problems, Duration now) {
    startIfDue(now);
    if (isWriting && now.minus(attemptedAt).compareTo(HUNG_AFTER) >= 0) {
      problems.failed(TASK, "the disk of cluster.data_dir does not respond");
    } else {
      failure.ifPresentOrElse(it -> problems.failed(TASK, it), () -> problems.succeeded(TASK));
    }
  }

  @GuardedBy("this")
  private void startIfDue(Duration now) {
    if (isOutdated
        && !isWriting
        && (failure.isEmpty() || now.minus(attemptedAt).compareTo(RETRY_AFTER) >= 0)) {
      isOutdated = false;
      isWriting = true;
      attemptedAt = now;
      BackgroundTask.start("event-store", this::write);
    }
  }

  private void write() {
    try {
      file.synchronize();
      ended(Optional.empty());
    } catch (IOException | RuntimeException | Error e) {
      ended(Optional.of(e.toString()));
    }
  }

  private synchronized void ended(Optional<String> result) {
    failure = result;
    isWriting = false;
    isOutdated |= result.isPresent();
    if (result.isEmpty()) {
      startIfDue(HostClock.now());
    }
  }
}
