package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.file.ServerLogTail;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Stall;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.postgres.ServerLog;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads PostgreSQL's log while a replica makes no progress. Used by the supervisor only. */
public final class StallWatch {
  private static final Logger LOG = LoggerFactory.getLogger(StallWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(2);

  /** A change of the leader causes errors for a moment. */
  private static final Duration READ_AFTER = Duration.ofSeconds(5);

  private final PostgresHost host;
  private final NodeInbox inbox;
  private Optional<ServerLogTail> tail = Optional.empty();
  private Optional<Thread> reading = Optional.empty();
  private Duration nextAt = Duration.ZERO;
  private boolean hadSessions;

  public StallWatch(PostgresHost host, NodeInbox inbox) {
    this.host = host;
    this.inbox = inbox;
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    var stall = node.rejoining().stall().filter(it -> it.hasLasted(READ_AFTER, now));
    node.postgres()
        .seen()
        .ifPresent(it ->
            hadSessions =
                it instanceof Observation.Seen.Up || it instanceof Observation.Seen.Unresponsive);
    if (stall.isEmpty()) {
      tail = Optional.empty();
    } else if (now.compareTo(nextAt) >= 0 && reading.filter(Thread::isAlive).isEmpty()) {
      nextAt = now.plus(EVERY);
      var log =
          tail.orElseGet(
              () -> new ServerLogTail(host.resources().guardian().serverLog(), host.dataDir()));
      tail = Optional.of(log);
      var hasSessions = hadSessions;
      // On a hung disk a virtual thread would hold one of the few carriers.
      var thread = Thread.ofPlatform().daemon().name("server-log");
      reading =
          Optional.of(
              thread.start(() -> report(ServerLog.cause(log.read(), hasSessions), stall.get())));
    }
  }

  private void report(Optional<String> cause, Stall stall) {
    if (cause.isPresent() && !cause.equals(stall.cause())) {
      LOG.warn("replication is making no progress; PostgreSQL reports: {}", cause.get());
      inbox.send(now -> new NodeInput.CauseLogged(now, cause.get()));
    }
  }
}
