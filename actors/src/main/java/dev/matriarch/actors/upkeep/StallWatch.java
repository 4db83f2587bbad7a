package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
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
  private final RepeatedCheck reading;
  private boolean hadSessions;

  public StallWatch(PostgresHost host, NodeInbox inbox, Problems problems) {
    this.host = host;
    this.inbox = inbox;
    reading = new RepeatedCheck("read PostgreSQL's log", EVERY, problems);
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
      reading.suspend(now);
    } else {
      var log =
          tail.orElseGet(
              () -> new ServerLogTail(host.resources().guardian().serverLog(), host.dataDir()));
      tail = Optional.of(log);
      var hasSessions = hadSessions;
      reading.run(now, () -> report(ServerLog.cause(log.read(), hasSessions), stall.get()));
    }
  }

  private void report(Optional<String> cause, Stall stall) {
    if (cause.isPresent() && !cause.equals(stall.cause())) {
      LOG.warn("replication is making no progress; PostgreSQL reports: {}", cause.get());
      inbox.send(now -> new NodeInput.CauseLogged(now, cause.get()));
    }
  }
}
