package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.NodeInbox;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The checkpoint before a planned stop of the primary, which runs while clients still write. */
public final class CheckpointBeforeStop {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointBeforeStop.class);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** After a longer checkpoint, enough buffers may be dirty again to slow down the shutdown. */
  private static final Duration SHORT = Duration.ofMillis(500);

  private static final int COUNT_MAX = 3;

  private CheckpointBeforeStop() {}

  public static void begin(PostgresHost host, NodeInbox inbox) {
    Consumer<Boolean> ended = done -> inbox.send(now -> new NodeInput.CheckpointEnded(now, done));
    BlockingWork.start(
        "checkpoint",
        () -> run(host),
        ended,
        e -> {
          LOG.warn("before the shutdown: could not run a checkpoint: {}", e.toString());
          ended.accept(false);
        });
  }

  private static boolean run(PostgresHost host) throws SQLException {
    try (var connection = host.local().open(PgConnection.SHORT_JOB, TIMEOUT)) {
      for (var count = 0; count < COUNT_MAX; count++) {
        var began = System.nanoTime();
        switch (Checkpoint.run(connection, TIMEOUT)) {
          case Outcome.Done(var detail) -> LOG.info("before the shutdown: {}", detail);
          case Outcome.Failed(var reason) -> {
            LOG.warn("before the shutdown: {}", reason);
            return false;
          }
        }
        if (System.nanoTime() - began < SHORT.toNanos()) {
          break;
        }
      }
      return true;
    }
  }
}
