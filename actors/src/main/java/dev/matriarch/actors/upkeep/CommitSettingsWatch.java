package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.event.Event;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.sql.NewSubscriptions;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SynchronousCommit;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects new subscriptions, and reports the settings of the server, subscriptions, roles and
 * databases that exempt commits from synchronous mode. The catalog is the same on all members, so
 * only the primary does this.
 */
public final class CommitSettingsWatch {
  private static final Logger LOG = LoggerFactory.getLogger(CommitSettingsWatch.class);

  /** A new subscription is unprotected for this long. Each check costs the server a login. */
  private static final Duration EVERY = Duration.ofSeconds(10);

  /** Limits the size of the member's status. Further settings appear as these are corrected. */
  private static final int REPORTED_MAX = 10;

  private static final String LOWERED =
      """
      SELECT quote_ident(subname), quote_ident(rolname), quote_ident(datname), setting
        FROM (SELECT subname, 0::oid AS role, subdbid AS db, subsynccommit AS setting
                FROM pg_subscription
              UNION ALL
              SELECT NULL, setrole, setdatabase, option_value
                FROM pg_db_role_setting CROSS JOIN pg_options_to_table(setconfig)
               WHERE lower(option_name) = 'synchronous_commit') s
             LEFT JOIN pg_roles r ON r.oid = s.role LEFT JOIN pg_database d ON d.oid = s.db
       WHERE lower(setting) NOT IN ('%s')
       ORDER BY subname, rolname, datname LIMIT %d\
      """
          .formatted(String.join("', '", SynchronousCommit.WAITING), REPORTED_MAX);

  /** No row if a setting for the agent's role or database hides the server's value. */
  private static final String OF_SERVER =
      """
      SELECT setting, sourcefile FROM pg_settings
       WHERE name = 'synchronous_commit' AND source !~ 'global|database|user'\
      """;

  private static final String IN_FILES =
      """
      SELECT setting, sourcefile FROM pg_file_settings
       WHERE lower(name) = 'synchronous_commit' AND error IS NULL ORDER BY seqno DESC LIMIT 1\
      """;

  /**
   * pglogical overrides synchronous_commit with off or local, and no catalog shows that. Its
   * replication origin is no evidence, because that outlives a dropped extension or database.
   */
  private static final String PGLOGICAL =
      """
      SELECT DISTINCT quote_ident(datname) FROM pg_stat_activity
       WHERE application_name LIKE 'pglogical apply %' AND datname IS NOT NULL ORDER BY 1\
      """;

  private final PostgresHost host;
  private final Problems problems;
  private final Consumer<Event> events;
  private final RepeatedCheck checks;

  public CommitSettingsWatch(PostgresHost host, Problems problems, Consumer<Event> events) {
    this.host = host;
    this.problems = problems;
    this.events = events;
    checks =
        new RepeatedCheck(
            "check synchronous_commit of subscriptions, roles and databases", EVERY, problems);
  }

  /** Called after each decision. */
  public void look(NodeState node, Duration now) {
    if (node.dynamic().synchronous().mode() == SyncMode.OFF
        || !node.holdsLease()
        || !node.postgres().wasPrimary()) {
      // The delay keeps the login away from the first commits after a promotion.
      checks.suspend(now.plusSeconds(2));
      report(List.of());
    } else if (node.postgres().primary().isPresent()) {
      var mayChange = !node.isPaused() && node.work().isIdle();
      checks.run(now, () -> check(mayChange));
    }
  }

  /**
   * Reads the catalog once, and blocks meanwhile.
   *
   * @param mayChange whether new subscriptions are protected first
   */
  public void check(boolean mayChange) throws SQLException {
    var server = PgConnection.local(host.settings());
    try (var connection = server.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      try {
        if (mayChange) {
          NewSubscriptions.protect(server, connection, this::announce);
        }
      } finally {
        var found = new ArrayList<>(ofServer(connection));
        found.addAll(Sql.rows(connection, PGLOGICAL, CommitSettingsWatch::pglogical));
        found.addAll(Sql.rows(connection, LOWERED, CommitSettingsWatch::lowered));
        report(found);
      }
    }
  }

  private void announce(NewSubscriptions.Subscription subscription) {
    var text =
        "set synchronous_commit = on for the new subscription %s in database %s, so that a failover loses none of its rows"
            .formatted(subscription.name(), subscription.database());
    LOG.info("{}", text);
    events.accept(
        Event.of(
            Instant.now(),
            Event.Kind.SUBSCRIPTION_PROTECTED,
            Severity.NOTE,
            host.agent().name(),
            text));
  }

  private static List<Condition> ofServer(Connection connection) throws SQLException {
    var found = Sql.rows(connection, OF_SERVER, Sql::columns);
    return (found.isEmpty() ? Sql.rows(connection, IN_FILES, Sql::columns) : found)
        .stream()
            .filter(it -> SynchronousCommit.isLowered(it.getFirst()))
            .map(it -> ofServer(it.getFirst(), it.getLast()))
            .toList();
  }

  private static Condition ofServer(String value, String file) {
    return ConditionCode.COMMITS_UNPROTECTED
        .of(
            "has synchronous_commit = %s for the whole server, so a failover can lose commits"
                .formatted(value))
        .advise(
            file.endsWith("postgresql.auto.conf")
                ? "Run ALTER SYSTEM RESET synchronous_commit on each member, and `matriarch reload`"
                : "Run `matriarch edit-config -p synchronous_commit=on`, and remove the parameter"
                    + " from the members' configuration files");
  }

  private void report(List<Condition> found) {
    for (var i = 0; i < REPORTED_MAX; i++) {
      problems.report(
          "synchronous_commit " + i,
          i < found.size() ? Optional.of(found.get(i)) : Optional.empty());
    }
  }

  private static Condition pglogical(ResultSet row) throws SQLException {
    return ConditionCode.COMMITS_UNPROTECTED
        .of(
            "has a pglogical subscription in database %s, which does not wait for standbys, so a failover can lose its rows"
                .formatted(row.getString(1)))
        .advise(
            "The provider would not send them again, and no setting prevents this. Replace it with"
                + " CREATE SUBSCRIPTION ... WITH (synchronous_commit = on).");
  }

  /** A role's setting was chosen. That of a subscription is off unless it is set. */
  private static Condition lowered(ResultSet row) throws SQLException {
    var subscription = Sql.text(row, 1);
    var role = Sql.text(row, 2);
    var database = Sql.text(row, 3);
    var lowered =
        "has synchronous_commit = %s for %s%s, so a failover can lose those commits"
            .formatted(
                row.getString(4),
                subscription
                    .map("subscription "::concat)
                    .or(() -> role.map("role "::concat))
                    .orElse("all roles"),
                database.map(" in database "::concat).orElse(""));
    var condition = ConditionCode.COMMITS_UNPROTECTED.of(lowered);
    if (subscription.isPresent()) {
      return condition.advise(
          "The publisher would not send them again. In that database, run: ALTER SUBSCRIPTION %s SET (synchronous_commit = on)"
              .formatted(subscription.get()));
    }
    return condition
        .with(Severity.NOTE)
        .advise(
            "Unless that is intended, run: ALTER ROLE %s%s RESET synchronous_commit"
                .formatted(role.orElse("ALL"), database.map(" IN DATABASE "::concat).orElse("")));
  }
}
