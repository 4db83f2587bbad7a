package dev.matriarch.upgrade;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.protocol.upgrade.UpgradePlan;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What an upgrade requires of subscriptions and replication origins. The rehearsal omits them. */
record SubscriptionCheck(PostgresHost host, UpgradePlan plan) {
  private static final int DEFAULT_ORIGINS = 10;

  private static final String UNFINISHED =
      """
      SELECT format('the subscription %I in the database %I has not finished copying its tables. Wait for it, or drop it.', subname, current_database())
      FROM pg_subscription s WHERE EXISTS (SELECT FROM pg_subscription_rel WHERE srsubid = s.oid AND srsubstate NOT IN ('i', 'r'))
      UNION ALL
      SELECT format('the subscription %I has no replication origin. Create the subscription again.', subname)
      FROM pg_subscription s WHERE NOT EXISTS (SELECT FROM pg_replication_origin WHERE roname = 'pg_' || s.oid)
      """;

  private static final String OTHER_ORIGINS =
      "SELECT 'origin ' || roname FROM pg_replication_origin WHERE roname !~ '^pg(_[0-9]+)+$'";

  /** What pg_upgrade refuses. */
  List<String> problems() throws IOException, SQLException {
    return keepsState() ? List.copyOf(ServerFacts.queryAllDatabases(host, UNFINISHED)) : List.of();
  }

  /** Those whose positions the upgrade loses. */
  List<String> lost() throws SQLException {
    var names = new ArrayList<>(ServerFacts.query(host, OTHER_ORIGINS));
    if (!keepsState()) {
      names.addAll(
          ServerFacts.query(host, "SELECT 'subscription ' || subname FROM pg_subscription"));
    }
    return names;
  }

  /**
   * If another parameter limits the origins in the new version, its default can be too low.
   *
   * @param parameters of this member, for the new version
   */
  Optional<String> shortage(Map<String, String> parameters) throws SQLException {
    var name = new ServerTraits(plan.to()).originsLimit();
    var limit = Optional.ofNullable(parameters.get(name)).flatMap(Quantity::integer);
    var count = ServerFacts.query(host, "SELECT subname FROM pg_subscription").size();
    return name.equals(new ServerTraits(plan.from()).originsLimit())
            || count <= limit.orElse((long) DEFAULT_ORIGINS)
        ? Optional.empty()
        : Optional.of(
            "PostgreSQL %d needs %s above %d for the subscriptions. Set it under postgresql.parameters in this member's configuration file, and run `matriarch reload`. It is ignored until the upgrade."
                .formatted(plan.to(), name, count));
  }

  private boolean keepsState() {
    return plan.from() >= LogicalConsumers.FIRST_KEEPING_SLOTS;
  }
}
