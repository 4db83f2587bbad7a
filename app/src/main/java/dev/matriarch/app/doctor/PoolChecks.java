package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.PGBOUNCER;

import dev.matriarch.config.dynamic.PoolBudget;
import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.List;
import java.util.Map;

/**
 * Whether the operator has chosen the pooled databases, and their pools fit into the server.
 *
 * @param servers the number of members with PostgreSQL
 */
record PoolChecks(PgBouncerSettings pooler, DynamicSettings dynamic, int servers) {
  private static final String NAME_THEM =
      "Move applications with session state to port 5000, and name the databases of the others:"
          + " `matriarch edit-config -s 'pgbouncer.databases={app: \"\"}'`.";

  List<Finding> run() {
    return pooler.sockets().isEmpty() ? List.of() : List.of(databases(), budget());
  }

  private Finding databases() {
    var names = pooler.databases().keySet();
    if (names.isEmpty()) {
      return PGBOUNCER.note("PgBouncer pools no database", "Name one in pgbouncer.databases.");
    }
    if (!names.contains("*")) {
      return PGBOUNCER.ok("PgBouncer pools only " + String.join(", ", names));
    }
    var text = "PgBouncer pools every database, so one client's session settings can reach another";
    return dynamic.routing().poolerDatabases().isEmpty()
            && pooler.databases().equals(Map.of("*", ""))
        ? PGBOUNCER.error(text, NAME_THEM + " To keep pooling all, name \"*\".")
        : PGBOUNCER.warning(text + ", and the pools can fill max_connections", NAME_THEM);
  }

  private Finding budget() {
    var budget = PoolBudget.of(dynamic, servers * pooler.sockets().size());
    if (budget.isEmpty()) {
      return PGBOUNCER.warning(
          "PgBouncer's pools have no common limit, so they can fill max_connections",
          "Run `matriarch edit-config -s pgbouncer.pool_percent=50`.");
    }
    return budget
        .get()
        .excess(pooler.databases())
        .map(it -> PGBOUNCER.error(it, PoolBudget.ADVICE))
        .orElseGet(() ->
            PGBOUNCER.ok(
                "the named pools take at most %d%% of max_connections"
                    .formatted(budget.get().percent())));
  }
}
