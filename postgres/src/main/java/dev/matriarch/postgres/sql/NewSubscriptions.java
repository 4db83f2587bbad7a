package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sets {@code synchronous_commit = on} for each new subscription, once. With PostgreSQL's default,
 * a subscription confirms rows to its publisher before a standby has them.
 *
 * <p>The catalog does not show whether an {@code off} was chosen, so the OIDs of the subscriptions
 * already seen are kept in a setting of {@code template0}. It commits together with the change, and
 * so follows it through a failover or a restore. No session reads it and no dump contains it; after
 * a major upgrade, which assigns other OIDs, it is gone. Without it, no subscription is new.
 */
public final class NewSubscriptions {
  private static final String SEEN = "matriarch_agent.seen_subscriptions";

  private static final String READ_SEEN =
      """
      SELECT option_value
        FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
             CROSS JOIN pg_options_to_table(setconfig)
       WHERE datname = 'template0' AND option_name = '%s'\
      """
          .formatted(SEEN);

  private static final String ALL =
      """
      SELECT s.oid, quote_ident(subname), datname, subsynccommit = 'off'
        FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid ORDER BY s.oid\
      """;

  /** A subscription, whose name is quoted as an identifier. */
  public record Subscription(String oid, String name, String database, boolean isOff) {}

  private NewSubscriptions() {}

  /** Makes every subscription of a database cluster that initdb has just created a new one. */
  public static void begin(Connection connection) throws SQLException {
    remember(connection, List.of());
  }

  /**
   * Reads only shared catalogs, and logs in to another database only to change a subscription.
   *
   * @param changed called after each commit
   * @throws SQLException the first failure, after all subscriptions were tried
   */
  public static void protect(
      PgConnection server, Connection connection, Consumer<Subscription> changed)
      throws SQLException {
    var stored = Sql.value(connection, READ_SEEN).map(NewSubscriptions::oids);
    var all =
        Sql.rows(
            connection,
            ALL,
            row ->
                new Subscription(
                    row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4)));
    var fresh =
        all.stream()
            .filter(it -> it.isOff() && stored.filter(old -> !old.contains(it.oid())).isPresent())
            .toList();
    var seen =
        all.stream()
            .filter(it -> !fresh.contains(it))
            .map(Subscription::oid)
            .collect(Collectors.toCollection(TreeSet::new));
    if (!stored.equals(Optional.of(seen))) {
      remember(connection, seen);
    }
    Optional<SQLException> failure = Optional.empty();
    for (var subscription : fresh) {
      try {
        turnOn(server, subscription, seen);
        seen.add(subscription.oid());
        changed.accept(subscription);
      } catch (SQLException e) {
        failure = failure.or(() -> Optional.of(e));
      }
    }
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private static void turnOn(PgConnection server, Subscription subscription, Set<String> seen)
      throws SQLException {
    try (var connection =
        server
            .in(subscription.database())
            .open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      connection.setAutoCommit(false);
      Sql.execute(
          connection,
          "SET LOCAL synchronous_commit = local; ALTER SUBSCRIPTION %s SET (synchronous_commit = on)"
              .formatted(subscription.name()));
      remember(connection, Stream.concat(seen.stream(), Stream.of(subscription.oid())).toList());
      connection.commit();
    }
  }

  /** The commit waits for no standby. If a failover loses it, the next primary repeats the work. */
  private static void remember(Connection connection, Collection<String> oids) throws SQLException {
    Sql.execute(
        connection,
        "SELECT set_config('synchronous_commit', 'local', true); ALTER DATABASE template0 SET %s = %s"
            .formatted(SEEN, Sql.literal(String.join(" ", oids))));
  }

  private static Set<String> oids(String text) {
    return Stream.of(text.split(" ")).filter(it -> !it.isEmpty()).collect(Collectors.toSet());
  }
}
