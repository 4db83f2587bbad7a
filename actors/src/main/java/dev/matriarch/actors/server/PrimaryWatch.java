package dev.matriarch.actors.server;

import dev.matriarch.actors.condition.Problems;
import dev.matriarch.actors.condition.RepeatedCheck;
import dev.matriarch.postgres.sql.LoginProbe;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.status.PrimaryContact;
import java.time.Duration;
import java.util.Optional;

/**
 * Tests connections to the primary while {@link PrimaryContact} has it in doubt. Only the health
 * checks use the result.
 */
final class PrimaryWatch {
  private static final Duration EVERY = Duration.ofMillis(500);

  /** The doubt begins after 2 s of silence, so this outlasts a network outage of 3 s. */
  private static final Duration CONFIRMED_AFTER = Duration.ofSeconds(4);

  private final RepeatedCheck connection;
  private Optional<Endpoint> tested = Optional.empty();
  private volatile boolean hasConnected;
  private Duration missedSince = Duration.ZERO;

  PrimaryWatch(Problems problems) {
    connection = new RepeatedCheck("connect to the primary", EVERY, problems);
  }

  /** Whether no connection to this server has succeeded for some time. Does not block. */
  boolean misses(Optional<Endpoint> inDoubt, Duration now) {
    if (!inDoubt.equals(tested)) {
      tested = inDoubt;
      missedSince = now;
      connection.suspend(Duration.ZERO);
    }
    if (inDoubt.isEmpty()) {
      return false;
    }
    connection.find(inDoubt, now, () -> connect(inDoubt.get()));
    if (hasConnected) {
      hasConnected = false;
      missedSince = now;
    }
    return connection.finding().isPresent()
        && now.minus(missedSince).compareTo(CONFIRMED_AFTER) >= 0;
  }

  private Optional<String> connect(Endpoint primary) {
    if (!LoginProbe.connects(primary)) {
      return Optional.of("could not connect to " + primary.format());
    }
    hasConnected = true;
    return Optional.empty();
  }
}
