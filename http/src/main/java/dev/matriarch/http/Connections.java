package dev.matriarch.http;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.WeakHashMap;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;

/**
 * Tracks idle connections. A client that leaks connections must not block health checks, so a new
 * connection is always accepted and the longest-idle ones are closed.
 */
final class Connections {
  private static final Duration IDLE_FOR = Duration.ofSeconds(10);

  /** When each connection became idle, oldest first. */
  private final SequencedMap<SharedKillSwitch, Long> idleSinceNanos = new LinkedHashMap<>();

  /** Weak, so that a closed connection needs no removal. */
  private final Set<SharedKillSwitch> withTls = Collections.newSetFromMap(new WeakHashMap<>());

  /**
   * Registers a new connection, and returns the switch that closes it.
   *
   * @param idleMax the maximum number of idle connections, including this one
   */
  synchronized SharedKillSwitch opened(int idleMax) {
    var now = System.nanoTime();
    while (idleSinceNanos.size() >= idleMax || isTooOld(now)) {
      idleSinceNanos.pollFirstEntry().getKey().shutdown();
    }
    var connection = KillSwitches.shared("rest-connection");
    idleSinceNanos.put(connection, now);
    return connection;
  }

  /** Applies a lower limit to a connection that uses TLS, which takes about 100 kB. */
  synchronized void encrypted(SharedKillSwitch connection, int idleMax) {
    var others = idleSinceNanos.keySet().stream().filter(withTls::contains).toList();
    for (var oldest : others.subList(0, Math.max(0, others.size() + 1 - idleMax))) {
      idleSinceNanos.remove(oldest);
      oldest.shutdown();
    }
    withTls.add(connection);
  }

  private boolean isTooOld(long now) {
    return !idleSinceNanos.isEmpty()
        && now - idleSinceNanos.firstEntry().getValue() > IDLE_FOR.toNanos();
  }

  /** A request has come, or the connection has ended. */
  synchronized void notIdle(SharedKillSwitch connection) {
    idleSinceNanos.remove(connection);
  }

  /** Marks a connection as idle once its response is ready. */
  synchronized void idle(SharedKillSwitch connection) {
    idleSinceNanos.put(connection, System.nanoTime());
  }
}
