package dev.matriarch.postgres.sql;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.LogicalPlan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Takes the steps of a {@link LogicalPlan} on the local server, and reads slots from the leader.
 *
 * @param timeout of a step. A step that exceeds it loses its progress, so it is doubled for the
 *     next attempt
 */
public record LogicalSlots(PgConnection server, Latest<Duration> timeout) {
  /** Creating a slot waits for the running transactions, and advancing one reads its WAL. */
  public static final Duration TIMEOUT = Duration.ofMinutes(10);

  private static final String QUERY_CANCELED = "57014";

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
  private static final String CREATE = "SELECT pg_create_logical_replication_slot(?, ?)";
  private static final String CREATE_FOR_FAILOVER =
      "SELECT pg_create_logical_replication_slot(?, ?, failover => true)";

  /** The standby may have been promoted since the plan; the slot is its consumer's then. */
  private static final String ON_STANDBY =
      " FROM pg_replication_slots WHERE slot_name = ? AND slot_type = 'logical' AND NOT active"
          + " AND pg_is_in_recovery()";

  private static final String DROP = "SELECT pg_drop_replication_slot(slot_name)" + ON_STANDBY;
  private static final String ADVANCE =
      "SELECT pg_replication_slot_advance(slot_name, greatest(?::pg_lsn, confirmed_flush_lsn))"
          + ON_STANDBY;

  /** The position is read first, so the file needs no older WAL than that. */
  private static final String READ =
      """
      SELECT pg_walfile_name(restart_lsn), pg_read_binary_file('pg_replslot/' || slot_name || '/state')
        FROM pg_replication_slots
       WHERE slot_name = ? AND slot_type = 'logical' AND confirmed_flush_lsn IS NOT NULL
         AND restart_lsn IS NOT NULL\
      """;

  public LogicalSlots(PgConnection server) {
    this(server, new Latest<>(TIMEOUT));
  }

  public Outcome apply(LogicalPlan.Step step) {
    return switch (step) {
      case LogicalPlan.Step.Create(var name, var database, var plugin) ->
          run(
              "create",
              name,
              server.in(database),
              connection -> {
                var traits = new ServerTraits(connection.getMetaData().getDatabaseMajorVersion());
                Sql.execute(
                    connection, traits.copiesSlots() ? CREATE_FOR_FAILOVER : CREATE, name, plugin);
              });
      case LogicalPlan.Step.LogSnapshot(var name) ->
          run(
              "log a snapshot for",
              name,
              server,
              connection -> Sql.execute(connection, "SELECT pg_log_standby_snapshot()"));
      case LogicalPlan.Step.Drop(var name) ->
          run("drop", name, server, connection -> Sql.execute(connection, DROP, name));
      case LogicalPlan.Step.Advance(var name, var database, var to) ->
          run(
              "advance",
              name,
              server.in(database),
              connection -> Sql.execute(connection, ADVANCE, to.format(), name));
    };
  }

  /** Reads the files of these slots from a primary. */
  public List<SlotFiles.Copy> read(Collection<String> names) throws SQLException {
    var copies = new ArrayList<SlotFiles.Copy>();
    try (var connection = server.open(PgConnection.SHORT_JOB, READ_TIMEOUT)) {
      for (var name : names) {
        copies.addAll(
            Sql.rows(
                connection,
                READ,
                row -> new SlotFiles.Copy(name, row.getString(1), ByteBuffer.wrap(row.getBytes(2))),
                name));
      }
    }
    return copies;
  }

  /**
   * Why a restart of this standby would not give it the copy. A shutdown removes old WAL in a
   * restartpoint, and nothing retains that WAL before the copy exists, so the restartpoint runs
   * first.
   */
  public Optional<String> obstacle(SlotFiles files, SlotFiles.Copy copy, int slotsMax)
      throws SQLException, IOException {
    if (files.obstacle(copy, slotsMax).isEmpty()) {
      try (var connection = server.open(PgConnection.SHORT_JOB, TIMEOUT)) {
        Sql.execute(connection, "CHECKPOINT");
      }
    }
    return files.obstacle(copy, slotsMax);
  }

  private interface Statement {
    void run(Connection connection) throws SQLException;
  }

  private Outcome run(String verb, String name, PgConnection target, Statement statement) {
    try (var connection = target.open(PgConnection.SHORT_JOB, timeout.get())) {
      statement.run(connection);
      return new Outcome.Done(verb + " slot " + name);
    } catch (SQLException e) {
      // PostgreSQL accepts a statement_timeout of at most 24 days.
      if (QUERY_CANCELED.equals(e.getSQLState()) && timeout.get().toDays() < 12) {
        timeout.set(timeout.get().multipliedBy(2));
      }
      return new Outcome.Failed(
          "could not %s the logical replication slot %s: %s".formatted(verb, name, e.getMessage()));
    }
  }
}
