package dev.matriarch.actors.operation;

import dev.matriarch.actors.event.Event;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.Upstream;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.standby.KeptWalRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out {@link KeptWalRules} at the start of a rewind or clone. The methods block. */
record WalKeeping(PostgresHost host, Consumer<Event> events) {
  private static final Logger LOG = LoggerFactory.getLogger(WalKeeping.class);

  /**
   * Copies the WAL if the rules want that. Without room or unbroken WAL, the rewind goes on.
   *
   * @throws IOException if the rewind must be tried again later
   */
  void beforeRewind(NodeState node, Upstream leader) throws IOException {
    deleteIfObsolete(node);
    var wanted = KeptWalRules.beforeRewind(node);
    if (wanted.isEmpty()) {
      return;
    }
    var history = history(node, leader);
    var began = System.nanoTime();
    try {
      var from = wanted.get().from().orElse(Lsn.ZERO);
      var copied = host.keptWal().keep(wanted.get().incarnation(), history, from);
      LOG.info(
          "copied the WAL up to {} to {}, because a failover may still need it; took {} ms",
          copied.wal().end(),
          host.keptWal().directory(),
          Duration.ofNanos(System.nanoTime() - began).toMillis());
      if (copied.lacksRoom()) {
        report("has kept only part of its WAL before the rewind: not enough disk space");
      }
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      report("could not keep a copy of its WAL before the rewind: " + e.getMessage());
    }
  }

  private TimelineHistory history(NodeState node, Upstream leader) throws IOException {
    var role = leader.logins(host.agent(), node.dynamic()).replication();
    try {
      return new ReplicationProtocol(PgConnection.to(leader.postgres(), role))
          .timelineHistory(node.timeline())
          .orElse(TimelineHistory.EMPTY);
    } catch (SQLException e) {
      throw new IOException("could not read the leader's timeline history: " + e.getMessage(), e);
    }
  }

  void deleteIfObsolete(NodeState node) {
    if (KeptWalRules.isObsolete(node)) {
      var _ = delete();
    }
  }

  /** Gives up a copy that takes room from a clone, and returns whether there was one. */
  boolean makeRoomForClone() {
    var directory = host.keptWal().directory();
    try {
      if (!Files.getFileStore(directory).equals(Files.getFileStore(host.dataDir()))) {
        return false;
      }
    } catch (IOException _) {
      return false; // there is no copy
    }
    var deleted = delete();
    if (deleted) {
      report("deleted the copy of its WAL, because the clone needs the disk space");
    }
    return deleted;
  }

  private boolean delete() {
    try {
      host.keptWal().delete();
      return true;
    } catch (IOException e) {
      LOG.warn("could not delete {}: {}", host.keptWal().directory(), e.toString());
      return false;
    }
  }

  private void report(String what) {
    var self = host.agent().name();
    var text =
        "%s %s. Until a standby has caught up, only the leader may have some commits"
            .formatted(self, what);
    LOG.warn("{}", text);
    events.accept(Event.of(Instant.now(), Event.Kind.WAL_NOT_KEPT, Severity.WARNING, self, text));
  }
}
