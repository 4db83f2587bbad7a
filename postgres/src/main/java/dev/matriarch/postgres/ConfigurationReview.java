package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.RejectedHba;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds where the running PostgreSQL does not have the configuration that it was given. It blocks,
 * and is for one thread at a time.
 */
public final class ConfigurationReview {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /** A value that waits for a restart is an error in this view too. */
  private static final String FILE_ERRORS =
      """
      SELECT concat_ws(': ', sourcefile || ', line ' || sourceline, name, error)
        FROM pg_file_settings f
       WHERE error NOT LIKE '%cannot be changed without restarting%'
         AND NOT EXISTS (SELECT FROM pg_settings s
                          WHERE s.name = lower(f.name) AND s.context = 'postmaster')\
      """;

  private static final String IDENT_ERRORS =
      """
      SELECT format('pg_ident.conf, line %s: %s', line_number, error)
        FROM pg_ident_file_mappings WHERE error IS NOT NULL\
      """;

  /** The command line overrides ALTER SYSTEM, but takes its list of libraries from there. */
  private static final String OVERRIDES =
      """
      SELECT lower(name), setting, 'ALTER SYSTEM' FROM pg_file_settings
       WHERE sourcefile LIKE '%/postgresql.auto.conf'
         AND name NOT IN (SELECT name FROM pg_settings WHERE source = 'command line'
                             AND name <> 'shared_preload_libraries')
      UNION ALL
      SELECT lower(split_part(pair, '=', 1)), substr(pair, strpos(pair, '=') + 1), 'ALTER ROLE ALL'
        FROM pg_db_role_setting, unnest(setconfig) pair WHERE setdatabase = 0 AND setrole = 0\
      """;

  private static final String LOADED_AT = "SELECT pg_conf_load_time()";

  private final PostgresHost host;

  /**
   * The parameters at the first review. A later difference is a change that an operator expects to
   * take effect.
   */
  private Optional<SortedMap<String, String>> firstParameters = Optional.empty();

  private boolean wasRejected;

  public ConfigurationReview(PostgresHost host) {
    this.host = host;
  }

  /**
   * The problems, a sentence each. If files with errors have been corrected, it repeats the reload
   * that the server has rejected.
   *
   * @param restartPending whether a trial start is worth its cost
   * @param readAt when an older session has read the files. It does so at its next statement, so it
   *     can accept a reload that the postmaster has rejected a moment earlier
   */
  public List<String> problems(
      DynamicSettings dynamic, boolean restartPending, Optional<Instant> readAt)
      throws SQLException, IOException {
    var place = ConfLocation.of(host.settings());
    var problems = new ArrayList<String>();
    var needsTrial = restartPending;
    try (var connection = host.local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT)) {
      var errors = Sql.rows(connection, FILE_ERRORS, Sql::columns);
      errors.forEach(
          it -> problems.add("PostgreSQL cannot load its configuration: " + it.getFirst()));
      var written = Files.getLastModifiedTime(place.main()).toInstant();
      var wasAsked = wasRejected || readAt.filter(written::isBefore).isPresent();
      if (wasAsked && errors.isEmpty() && written.isAfter(loadedAt(connection))) {
        var _ = new PgReload(host.dataDir()).run();
      }
      wasRejected = !errors.isEmpty();
      if (connection.getMetaData().getDatabaseMajorVersion() >= 15) {
        Sql.rows(connection, IDENT_ERRORS, Sql::columns).forEach(it -> problems.add(it.getFirst()));
      }
      problems.addAll(overridden(connection, dynamic));
      var fallbacks = new StartFallback(host).review(connection);
      problems.addAll(fallbacks);
      needsTrial |= !fallbacks.isEmpty();
    }
    if (!wasRejected) {
      var failure =
          needsTrial ? new StartCheck(host).ofRestart(dynamic) : new StartCheck(host).invalidHba();
      failure.ifPresent(it -> problems.addFirst("PostgreSQL would not start again: " + it));
      problems.addAll(notWritten(dynamic, place));
    }
    new RejectedHba(place)
        .reason()
        .ifPresent(it -> problems.addFirst(it + "; pg_hba.conf keeps its previous lines"));
    return problems;
  }

  /** A new session inherits the postmaster's time. */
  private static Instant loadedAt(Connection connection) throws SQLException {
    return Sql.row(connection, LOADED_AT, row -> row.getObject(1, OffsetDateTime.class))
        .toInstant();
  }

  /** The values are left out: the status is public, and they may be secrets. */
  private List<String> overridden(Connection connection, DynamicSettings dynamic)
      throws SQLException {
    var own = host.parameters().current(dynamic);
    var configured = new TreeMap<>(own.dynamic().parameters());
    configured.putAll(own.local().parameters());
    var problems = new ArrayList<String>();
    for (var row : Sql.rows(connection, OVERRIDES, Sql::columns)) {
      var value = configured.get(row.get(0));
      if (value != null && !value.equalsIgnoreCase(row.get(1))) {
        problems.add(
            "%2$s overrides the configured %1$s; run %2$s RESET %1$s and reload PostgreSQL"
                .formatted(row.get(0), row.get(2)));
      }
    }
    return problems;
  }

  private List<String> notWritten(DynamicSettings dynamic, ConfLocation place) throws IOException {
    var first = firstParameters.orElse(dynamic.parameters());
    firstParameters = Optional.of(first);
    var problems = new ArrayList<String>();
    var effective = EffectiveParameters.of(dynamic, host.settings(), host.agent().scope());
    if (host.resources().tools().find() instanceof PostgresInstallation.Search.Found(var tools)) {
      var accepted = host.parameters().accepted(tools, dynamic);
      host.parameters().configured(tools, dynamic).entrySet().stream()
          .filter(it -> !it.getValue().equals(accepted.get(it.getKey())))
          .map(Map.Entry::getKey)
          .map("the parameter %s is ignored: PostgreSQL rejects its name or value"::formatted)
          .forEach(problems::add);
    }
    var isManaged = place.isManaged();
    dynamic
        .parameters()
        .forEach((name, value) -> {
          if (value.equals(first.get(name))) {
            return;
          }
          var own = host.settings().parameters().get(name);
          if (own != null && !own.equals(value) && own.equals(effective.get(name))) {
            problems.add(
                "postgresql.parameters in this member's configuration file overrides the changed "
                    + name);
          } else if (!isManaged) {
            problems.add(
                "the changed %s takes effect once the agent has restarted this adopted server"
                    .formatted(name));
          }
        });
    return problems;
  }
}
