package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.condition.RepeatedCheck;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.sync.SyncMode;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reports the subscriptions, roles and databases whose commits synchronous mode does not protect.
 * The catalog is the same on all members, so only the primary reports them.
 */
public final class CommitSettingsWatch {
  private static final Duration EVERY = Duration.ofSeconds(30);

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
       WHERE lower(setting) NOT IN ('on', 'true', 'yes', '1', 'remote_apply')
       ORDER BY subname, rolname, datname LIMIT %d\
      """
          .formatted(REPORTED_MAX);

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
  private final RepeatedCheck checks;

  public CommitSettingsWatch(PostgresHost host, Problems problems) {
    this.host = host;
    this.problems = problems;
    checks =
        new RepeatedCheck(
            "read synchronous_commit of subscriptions, roles and databases", EVERY, problems);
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
      checks.run(now, this::check);
    }
  }

  /** Reads the catalog once, and blocks meanwhile. */
  public void check() throws SQLException {
    try (var connection =
        PgConnection.local(host.settings())
            .open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      var found = new ArrayList<>(Sql.rows(connection, PGLOGICAL, CommitSettingsWatch::pglogical));
      found.addAll(Sql.rows(connection, LOWERED, CommitSettingsWatch::lowered));
      report(found);
    }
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
