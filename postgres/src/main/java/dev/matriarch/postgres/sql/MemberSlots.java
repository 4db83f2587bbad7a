package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.slot.SlotPlan;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/** Carries out a {@link SlotPlan}. */
public final class MemberSlots {
  /** Checks the slot again, because a consumer may have connected since the plan was made. */
  private static final String DROP =
      """
      SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
       WHERE slot_name = ? AND slot_type = 'physical' AND NOT active AND NOT temporary\
      """;

  private static final String DISCONNECT =
      """
      SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots
       WHERE slot_name = ? AND active_pid = ?\
      """;

  /** A slot that reserves WAL retains it from now on, not only from its first connection. */
  private static final String CREATE =
      """
      SELECT pg_create_physical_replication_slot(?, ? OR pg_is_in_recovery())
       WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ?)\
      """;

  private static final String ADVANCE =
      """
      SELECT pg_replication_slot_advance(slot_name, greatest(?::pg_lsn, restart_lsn))
        FROM pg_replication_slots
       WHERE slot_name = ? AND slot_type = 'physical' AND NOT active AND pg_is_in_recovery() = ?\
      """;

  /** Creates all slots in one round trip; the first failure stops the rest. */
  private static final String CREATE_ALL =
      """
      SELECT pg_create_physical_replication_slot(wanted, true)
        FROM unnest(string_to_array(?, ' ')) AS wanted
       WHERE pg_is_in_recovery()
         AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = wanted)\
      """;

  private MemberSlots() {}

  /**
   * Ends the replication sessions of a member, with or without a slot. Returns whether it had one.
   */
  public static boolean disconnect(Connection connection, NodeId member) throws SQLException {
    var query =
        """
        SELECT pg_terminate_backend(pid) FROM pg_stat_replication
         WHERE regexp_replace(application_name, '_[0-9a-f]{16}$', '') = ?\
        """;
    return !Sql.rows(connection, query, Sql::columns, member.value()).isEmpty();
  }

  /** Attempts every step, even after a failure. The result names each slot that failed. */
  public static Outcome apply(Connection connection, SlotPlan plan) {
    return apply(connection, plan.steps(), !plan.fillingDisk().isEmpty());
  }

  /** As above, for steps that need no checkpoint. */
  public static Outcome apply(Connection connection, List<SlotPlan.Step> steps) {
    return apply(connection, steps, false);
  }

  private static Outcome apply(
      Connection connection, List<SlotPlan.Step> steps, boolean checkpoints) {
    var done = new ArrayList<String>();
    var failed = new ArrayList<String>();
    for (var step : steps) {
      switch (step) {
        case SlotPlan.Step.Drop(var name) ->
            attempt("drop slot " + name, () -> Sql.execute(connection, DROP, name), done, failed);
        case SlotPlan.Step.Disconnect(var name, var sender) ->
            attempt(
                "disconnect slot " + name,
                () -> Sql.execute(connection, DISCONNECT, name, sender),
                done,
                failed);
        case SlotPlan.Step.Create(var name, var reserves) ->
            attempt(
                "create slot " + name,
                () -> Sql.execute(connection, CREATE, name, reserves, name),
                done,
                failed);
        case SlotPlan.Step.Advance(var name, var to, var onStandby) ->
            attempt(
                "advance slot " + name,
                () -> Sql.execute(connection, ADVANCE, to.format(), name, onStandby),
                done,
                failed);
      }
    }
    if (checkpoints) {
      // The checkpoint continues if the statement times out.
      attempt("wait for a checkpoint", () -> Sql.execute(connection, "CHECKPOINT"), done, failed);
    }
    return failed.isEmpty()
        ? new Outcome.Done(String.join(", ", done))
        : new Outcome.Failed(String.join("; ", failed));
  }

  /** The value of {@code max_replication_slots} that is in effect. */
  public static int maximum(Connection connection) throws SQLException {
    return Sql.row(connection, "SHOW max_replication_slots", row -> row.getInt(1));
  }

  /** Creates the missing slots, if the server is a standby. */
  public static Outcome createOnStandby(Connection connection, SortedSet<String> names) {
    try {
      Sql.execute(connection, CREATE_ALL, String.join(" ", names));
      return new Outcome.Done("slots: " + names);
    } catch (SQLException e) {
      return new Outcome.Failed(
          "could not create the replication slots %s: %s".formatted(names, e.getMessage()));
    }
  }

  private interface Step {
    void run() throws SQLException;
  }

  private static void attempt(String what, Step step, List<String> done, List<String> failed) {
    try {
      step.run();
      done.add(what);
    } catch (SQLException e) {
      failed.add("could not %s: %s".formatted(what, e.getMessage()));
    }
  }
}
