package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** Runs immediate checkpoints, and reads the timeline of the latest one. */
public final class Checkpoint {
  private Checkpoint() {}

  /** Whether the latest checkpoint is on {@code timeline}. */
  public static boolean isOn(Connection connection, int timeline) throws SQLException {
    return timeline(connection) == timeline;
  }

  /** The timeline of the latest checkpoint. */
  public static int timeline(Connection connection) throws SQLException {
    return Sql.row(
        connection, "SELECT timeline_id FROM pg_control_checkpoint()", row -> row.getInt(1));
  }

  /**
   * Runs until the checkpoint is complete.
   *
   * @param connection opened with time-outs long enough for {@code timeout}
   */
  public static Outcome run(Connection connection, Duration timeout) {
    var startedAt = System.nanoTime();
    try (var statement = connection.createStatement()) {
      statement.setQueryTimeout(Math.toIntExact(Math.max(1, timeout.toSeconds())));
      statement.execute("CHECKPOINT");
      var took = Duration.ofNanos(System.nanoTime() - startedAt);
      return new Outcome.Done("checkpoint completed in %d ms".formatted(took.toMillis()));
    } catch (SQLException e) {
      return new Outcome.Failed("could not run a checkpoint: " + e.getMessage());
    }
  }
}
