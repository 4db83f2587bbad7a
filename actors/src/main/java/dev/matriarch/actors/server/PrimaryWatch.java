package dev.matriarch.actors.server;

import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.sql.LoginProbe;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.protocol.status.PrimaryContact;
import dev.matriarch.protocol.status.server.ReplayLag;
import java.time.Duration;
import java.time.Instant;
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
  private ReplayLag lag = ReplayLag.NONE;
  private Optional<String> lagOfServer = Optional.empty();

  PrimaryWatch(Problems problems) {
    connection = new RepeatedCheck("connect to the primary", EVERY, problems);
  }

  /** Called after each decision. Does not block. */
  PrimaryContact.History look(NodeView view, Duration now) {
    var contact = new PrimaryContact(view);
    return new PrimaryContact.History(
        missedFor(contact.inDoubt(), now),
        hasFollowed(view.self().streams(), contact.hasRunningPrimary(), now),
        lag(view, now));
  }

  /** Stays as it is while a position is unknown, as during a failover. */
  private Duration lag(NodeView view, Duration now) {
    var replayed = view.self().replayed();
    var end = view.self().leaderEnd();
    if (view.self().role() != PgRole.REPLICA) {
      lag = ReplayLag.NONE;
    } else if (replayed.isPresent() && end.isPresent()) {
      if (!view.detail().postmasterStart().equals(lagOfServer)) {
        lagOfServer = view.detail().postmasterStart();
        lag = ReplayLag.since(now.minus(sinceLastReplayedCommit(view)), end.get());
      }
      lag = lag.observed(replayed.get(), end.get(), now);
    }
    return lag.time();
  }

  /** The only evidence about the time before this agent or its server started. */
  private static Duration sinceLastReplayedCommit(NodeView view) {
    return view.detail()
        .replayTimestampEpochSeconds()
        .map(it -> Duration.between(Instant.ofEpochSecond(it.longValue()), Instant.now()))
        .filter(Duration::isPositive)
        .orElse(Duration.ZERO);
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
