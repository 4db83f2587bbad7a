package dev.matriarch.actors.server;

import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.sql.LoginProbe;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import java.time.Duration;
import java.util.Optional;

/**
 * Keeps the {@link PrimaryContact.History} for the health checks. Its test connections are separate
 * from those of {@code LoginWatch}, which elections rely on, and which end when a silent member is
 * forgotten.
 */
final class PrimaryWatch {
  private static final Duration EVERY = Duration.ofMillis(500);

  /** The stream can end this long before the primary's status shows that it has stopped. */
  private static final Duration STATUS_DELAY = Duration.ofSeconds(5);

  private final RepeatedCheck connection;
  private Optional<Endpoint> tested = Optional.empty();
  private volatile boolean hasConnected;
  private Duration missedSince = Duration.ZERO;
  private Optional<Duration> streamedAt = Optional.empty();

  PrimaryWatch(Problems problems) {
    connection = new RepeatedCheck("connect to the primary", EVERY, problems);
  }

  /** Called after each decision. Does not block. */
  PrimaryContact.History look(NodeView view, Duration now) {
    var contact = new PrimaryContact(view);
    return new PrimaryContact.History(
        missedFor(contact.inDoubt(), now),
        hasFollowed(view.self().streams(), contact.hasRunningPrimary(), now));
  }

  boolean hasFollowed(boolean streams, boolean hasPrimary, Duration now) {
    if (streams) {
      streamedAt = Optional.of(now);
    } else if (hasPrimary && now.minus(streamedAt.orElse(now)).compareTo(STATUS_DELAY) > 0) {
      streamedAt = Optional.empty();
    }
    return streamedAt.isPresent();
  }

  Duration missedFor(Optional<Endpoint> inDoubt, Duration now) {
    if (!inDoubt.equals(tested)) {
      tested = inDoubt;
      missedSince = now;
      connection.suspend(Duration.ZERO);
    }
    if (inDoubt.isEmpty()) {
      return Duration.ZERO;
    }
    connection.find(inDoubt, now, () -> connect(inDoubt.get()));
    if (hasConnected) {
      hasConnected = false;
      missedSince = now;
    }
    return connection.finding().isPresent() ? now.minus(missedSince) : Duration.ZERO;
  }

  private Optional<String> connect(Endpoint primary) {
    if (!LoginProbe.connects(primary)) {
      return Optional.of("could not connect to " + primary.format());
    }
    hasConnected = true;
    return Optional.empty();
  }
}
