package dev.matriarch.postgres.sql;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a start of PostgreSQL loads from the data into shared memory. The start fails if the
 * parameters leave no room for it, which a trial start does not reveal.
 *
 * @param locks those of the prepared transactions
 * @param lockRoom the nominal size of the running server's lock table
 */
public record RestoredState(
    ServerTraits traits,
    Kind prepared,
    Kind slots,
    Kind logicalSlots,
    Kind origins,
    long locks,
    long lockRoom) {

  /** How many objects of a kind exist, and the name of one of them. */
  public record Kind(long count, String example) {}

  /** The lock table has max_locks_per_transaction entries for each of these, and some to spare. */
  private static final List<String> LOCK_HOLDERS =
      List.of(
          "max_connections",
          "max_prepared_transactions",
          "max_wal_senders",
          "max_worker_processes");

  /** Reading pg_locks briefly blocks the lock manager, so it is avoided if possible. */
  private static final String QUERY =
      """
      SELECT p.*, s.*, o.*,
             CASE WHEN p.count = 0 THEN 0
                  ELSE (SELECT count(*) FROM pg_locks WHERE pid IS NULL AND mode <> 'SIReadLock') END,
             current_setting('max_locks_per_transaction')::bigint
               * (SELECT sum(current_setting(name)::int) FROM unnest('{%s}'::text[]) name)
        FROM (SELECT count(*), min(gid) FROM pg_prepared_xacts) p,
             (SELECT count(*), min(slot_name::text),
                     count(plugin), min(slot_name::text) FILTER (WHERE plugin IS NOT NULL)
                FROM pg_replication_slots WHERE NOT temporary) s,
             (SELECT count(*), min(external_id) FROM pg_replication_origin_status) o\
      """
          .formatted(String.join(",", LOCK_HOLDERS));

  /** Empty if the server does not answer. */
  public static Optional<RestoredState> of(PgConnection server) {
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      var row = Sql.row(connection, QUERY, Sql::columns);
      return Optional.of(
          new RestoredState(
              new ServerTraits(connection.getMetaData().getDatabaseMajorVersion()),
              new Kind(Long.parseLong(row.get(0)), row.get(1)),
              new Kind(Long.parseLong(row.get(2)), row.get(3)),
              new Kind(Long.parseLong(row.get(4)), row.get(5)),
              new Kind(Long.parseLong(row.get(6)), row.get(7)),
              Long.parseLong(row.get(8)),
              Long.parseLong(row.get(9))));
    } catch (SQLException _) {
      return Optional.empty();
    }
  }

  /** Why a server with these parameters could not load it, a sentence each. */
  public List<String> obstacles(Map<String, String> parameters) {
    var all = new ArrayList<String>();
    exceeds(prepared, "prepared transactions", "max_prepared_transactions", parameters)
        .ifPresent(it -> all.add(it + "finish those in pg_prepared_xacts."));
    exceeds(slots, "replication slots", "max_replication_slots", parameters)
        .ifPresent(it -> all.add(it + "drop slots."));
    exceeds(origins, "replication origins", traits.originsLimit(), parameters)
        .ifPresent(it -> all.add(it + "drop subscriptions or origins."));
    if (logicalSlots.count() > 0
        && !traits.decodesOnDemand()
        && !"logical".equals(parameters.get("wal_level"))) {
      all.add(
          "wal_level must remain logical while the replication slot %s exists. Drop the slot first."
              .formatted(logicalSlots.example()));
    }
    var room =
        limit("max_locks_per_transaction", parameters)
            * LOCK_HOLDERS.stream().mapToLong(it -> limit(it, parameters)).sum();
    // The table can grow beyond its nominal size, so one that does not shrink suffices.
    if (room < Math.min(locks, lockRoom)) {
      all.add(
          "prepared transactions hold %d locks, and the lock table would be sized for %d. Raise max_locks_per_transaction, or finish the transactions in pg_prepared_xacts."
              .formatted(locks, room));
    }
    return all;
  }

  private static Optional<String> exceeds(
      Kind kind, String plural, String parameter, Map<String, String> parameters) {
    var limit = limit(parameter, parameters);
    return Optional.of(
            "%s = %d is below the number of %s, which is %d (such as \"%s\"). Raise it, or "
                .formatted(parameter, limit, plural, kind.count(), kind.example()))
        .filter(_ -> kind.count() > limit);
  }

  /** An unknown value is no limit, and small enough to be multiplied. */
  private static long limit(String name, Map<String, String> parameters) {
    return Quantity.integer(parameters.getOrDefault(name, "")).orElse(1L << 28);
  }
}
