package dev.matriarch.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Tracks idle connections. A client that leaks connections must not block health checks, so a new
 * connection is always accepted and the longest-idle ones are closed.
 */
final class Connections {
  private static final Duration IDLE_FOR = Duration.ofSeconds(10);

  /** When each connection became idle, oldest first. */
  @GuardedBy("this")
  private final SequencedMap<ClientSocket, Long> idleSinceNanos = new LinkedHashMap<>();

  /** Weak, so that a closed connection needs no removal. */
  @GuardedBy("this")
  private final Set<ClientSocket> withTls = Collections.newSetFromMap(new WeakHashMap<>());

  private final int idleMax;

  Connections(int idleMax) {
    this.idleMax = idleMax;
  }

  synchronized void opened(ClientSocket connection) {
    var now = System.nanoTime();
    while (idleSinceNanos.size() >= idleMax || isTooOld(now)) {
      idleSinceNanos.pollFirstEntry().getKey().close();
    }
    idleSinceNanos.put(connection, now);
  }

  /** Applies a lower limit to a connection that uses TLS, which takes about 100 kB. */
  synchronized void encrypted(ClientSocket connection) {
    var others = new ArrayList<>(idleSinceNanos.keySet());
    others.retainAll(withTls);
    for (var oldest :
        others.subList(0, Math.max(0, others.size() + 1 - Math.max(1, idleMax / 4)))) {
      idleSinceNanos.remove(oldest);
      oldest.close();
    }
    withTls.add(connection);
  }

  @GuardedBy("this")
  private boolean isTooOld(long now) {
    return !idleSinceNanos.isEmpty()
        && now - idleSinceNanos.firstEntry().getValue() > IDLE_FOR.toNanos();
  }

  /** A request has come, or the connection has ended. */
  synchronized void notIdle(ClientSocket connection) {
    idleSinceNanos.remove(connection);
  }

  /** Marks a connection as idle once its response is ready. */
  synchronized void idle(ClientSocket connection) {
    idleSinceNanos.put(connection, System.nanoTime());
  }
}
