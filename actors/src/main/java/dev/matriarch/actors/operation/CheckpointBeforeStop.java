package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.postgres.sql.OldestTransactions;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checkpoint before a planned stop of the primary, which runs while clients still write. The
 * old transactions and the slots are listed after it, on the same connection.
 */
public final class CheckpointBeforeStop {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointBeforeStop.class);

  /** After a longer checkpoint, enough buffers may be dirty again to slow down the shutdown. */
  private static final Duration SHORT = Duration.ofMillis(500);

  private static final int COUNT_MAX = 3;

  private CheckpointBeforeStop() {}

  /** After {@code limit} only the wait ends; PostgreSQL continues the checkpoint. */
  public static void begin(PostgresHost host, Duration limit, NodeInbox inbox) {
    Consumer<Outcome> ended = how -> inbox.send(now -> new NodeInput.CheckpointEnded(now, how));
    BlockingWork.start(
        "checkpoint",
        () -> run(host, limit, inbox),
        ended,
        e -> ended.accept(failed(e.toString())));
  }

  private static Outcome run(PostgresHost host, Duration limit, NodeInbox inbox) {
    var end = HostClock.now().plus(limit);
    try (var connection = host.local().open(PgConnection.SHORT_JOB, limit)) {
      var outcome = checkpoint(connection, end);
      listTransactions(connection, inbox);
      listSlots(connection, inbox);
      return outcome;
    } catch (SQLException e) {
      return failed(String.valueOf(e.getMessage()));
    }
  }

  private static Outcome failed(String why) {
    LOG.warn("before the shutdown: could not run a checkpoint: {}", why);
    return new Outcome.Failed("could not run a checkpoint: " + why);
  }

  /** Succeeds if the first checkpoint has completed. */
  private static Outcome checkpoint(Connection connection, Duration end) {
    var done = new Outcome.Done("checkpoint completed");
    for (var count = 0; count < COUNT_MAX; count++) {
      var began = HostClock.now();
      switch (Checkpoint.run(connection, end.minus(began))) {
        case Outcome.Done(var detail) -> LOG.info("before the shutdown: {}", detail);
        case Outcome.Failed failed -> {
          LOG.warn("before the shutdown: {}", failed.reason());
          return count > 0 ? done : failed;
        }
      }
      // Another one, and that of the shutdown, may take as long again.
      var took = HostClock.now().minus(began);
      if (took.compareTo(SHORT) < 0 || began.plus(took.multipliedBy(3)).compareTo(end) > 0) {
        break;
      }
    }
    return done;
  }

  private static void listSlots(Connection connection, NodeInbox inbox) {
    try {
      var slots = StatusQuery.slots(connection);
      inbox.send(now -> new NodeInput.SlotsListed(now, slots));
    } catch (SQLException e) {
      LOG.warn("before the shutdown: could not list the replication slots: {}", e.getMessage());
    }
  }

  private static void listTransactions(Connection connection, NodeInbox inbox) {
    try {
      var oldest = OldestTransactions.on(connection);
      if (!oldest.isEmpty()) {
        inbox.send(now -> new NodeInput.TransactionsListed(now, oldest));
      }
    } catch (SQLException e) {
      LOG.warn("before the shutdown: could not list the open transactions: {}", e.getMessage());
    }
  }
}
