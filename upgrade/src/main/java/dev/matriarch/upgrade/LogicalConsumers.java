package dev.matriarch.upgrade;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Tests whether the consumers of logical slots confirm the end of WAL. The shutdown waits for one
 * that does not, and pg_upgrade refuses its slot if a change is pending.
 */
record LogicalConsumers(PostgresHost host, UpgradePlan plan) {
  static final int FIRST_KEEPING_SLOTS = 17;
  static final String WAY_OUT =
      "Or use --lose-logical, which drops the slots that have unconfirmed changes.";

  private static final Duration POLL_EVERY = Duration.ofMillis(200);
  private static final String SLOTS =
      "SELECT slot_name FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary";

  private static final String OF_DEBEZIUM =
      " AND active_pid IN (SELECT pid FROM pg_stat_replication WHERE application_name LIKE"
          + " 'Debezium%')";

  /** Returns how long the consumers delay the shutdown. */
  Duration check(List<String> problems, List<String> notes)
      throws SQLException, InterruptedException {
    var limit = host.settings().pgCtlTimeout();
    var silent = unconfirmed(limit);
    var keepsSlots = plan.from() >= FIRST_KEEPING_SLOTS;
    var loses = plan.options().losesLogical();
    for (var slot : silent) {
      var fact =
          "consumer of the logical slot %s has not confirmed the end of WAL within %d s"
              .formatted(slot, limit.toSeconds());
      if (keepsSlots && !loses) {
        problems.add(
            "the %s. Make it confirm the positions of keepalive messages. %s"
                .formatted(fact, WAY_OUT));
      } else {
        notes.add("The %s. Stop it first, or it delays the shutdown.".formatted(fact));
      }
    }
    if (keepsSlots) {
      // Under writes it can pass the test above, and still leave the last changes unconfirmed.
      for (var slot : ServerFacts.query(host, SLOTS + OF_DEBEZIUM)) {
        notes.add(
            "The logical slot %s is read by Debezium, which by default does not confirm the last changes before a shutdown. Unless it has the settings in the manual (Replication slots, Debezium), pg_upgrade refuses the slot."
                .formatted(slot));
      }
      for (var slot : ServerFacts.query(host, SLOTS + (loses ? "" : " AND NOT active"))) {
        if (loses) {
          notes.add(
              "The logical slot %s is dropped if it has unconfirmed changes when the primary stops."
                  .formatted(slot));
        } else {
          problems.add(
              "the logical slot %s has no consumer, so its changes cannot be sent first. Start the consumer. %s"
                  .formatted(slot, WAY_OUT));
        }
      }
    }
    return silent.isEmpty() ? Duration.ZERO : PgStop.DRAIN;
  }

  /** The slots that the upgrade drops in any case. */
  List<String> lost() throws SQLException {
    return plan.from() >= FIRST_KEEPING_SLOTS
        ? List.of()
        : ServerFacts.query(host, SLOTS).stream().map(it -> "slot " + it).toList();
  }

  /** The output plugins of the slots that the upgrade keeps. */
  List<String> plugins() throws SQLException {
    return plan.from() < FIRST_KEEPING_SLOTS
        ? List.of()
        : ServerFacts.query(
            host,
            "SELECT DISTINCT plugin FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT"
                + " temporary");
  }

  private List<String> unconfirmed(Duration limit) throws SQLException, InterruptedException {
    var end = ServerFacts.query(host, "SELECT pg_current_wal_insert_lsn()").getFirst();
    var behind = SLOTS + " AND active AND confirmed_flush_lsn <= '%s'".formatted(end);
    var slots = ServerFacts.query(host, behind);
    if (!slots.isEmpty()) {
      // WAL without a change, which only a keepalive message announces.
      var _ =
          ServerFacts.query(
              host,
              plan.from() >= FIRST_KEEPING_SLOTS
                  ? "SELECT pg_log_standby_snapshot()"
                  : "SELECT txid_current()");
    }
    var deadline = HostClock.now().plus(limit);
    while (!slots.isEmpty() && HostClock.now().compareTo(deadline) < 0) {
      Thread.sleep(POLL_EVERY);
      slots = ServerFacts.query(host, behind);
    }
    return slots;
  }
}
