package dev.matriarch.postgres.sql;

import static dev.matriarch.postgres.connection.Sql.execute;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.postgres.Outcome;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.util.PasswordUtil;

/**
 * The database roles by which agents replicate and rewind. Passwords leave the agent only as SCRAM
 * verifiers, and no statement with one reaches the server's log.
 */
public final class Roles {
  /** What pg_rewind needs at its source (PostgreSQL documentation, "pg_rewind", Notes). */
  private static final List<String> REWIND_FUNCTIONS =
      List.of(
          "pg_ls_dir(text, boolean, boolean)",
          "pg_stat_file(text, boolean)",
          "pg_read_binary_file(text)",
          "pg_read_binary_file(text, bigint, bigint, boolean)");

  private static final List<String> SESSION =
      List.of(
          "SET LOCAL synchronous_commit = local",
          "SET LOCAL pg_stat_statements.track = 'none'",
          "SET LOCAL log_statement = 'none'",
          "SET LOCAL log_min_duration_statement = -1",
          "SET LOCAL log_min_duration_sample = -1",
          "SET LOCAL log_min_error_statement = 'panic'");

  private static final int SALT_BYTES = 16;

  /** The parameter exists from PostgreSQL 16 on. */
  private static final String ITERATIONS =
      "SELECT coalesce(current_setting('scram_iterations', true)::int, 4096)";

  private Roles() {}

  /**
   * Creates missing roles and grants, and corrects passwords that differ.
   *
   * @param connection to the primary as superuser, to the database {@code postgres}: grants on
   *     functions belong to one database
   */
  public static Outcome ensure(Connection connection, PostgresSettings settings) {
    return inTransaction(connection, () -> ensureBoth(connection, settings));
  }

  /** As {@link #ensure}, for restored data, in which the superuser may have an older password. */
  public static Outcome ensureWithSuperuser(Connection connection, PostgresSettings settings) {
    return inTransaction(
        connection,
        () -> {
          ensureRole(connection, settings.superuser(), "LOGIN", "rolcanlogin");
          ensureBoth(connection, settings);
        });
  }

  /** As {@link #ensure}, but leaves existing roles alone: their passwords may be the newer ones. */
  public static Outcome createMissing(Connection connection, PostgresSettings settings) {
    return inTransaction(
        connection,
        () -> {
          var lacksRewind = !exists(connection, settings.rewind().orElse(settings.superuser()));
          if (!exists(connection, settings.replication())) {
            ensureReplication(connection, settings);
          }
          if (lacksRewind) {
            ensureRewind(connection, settings);
          }
        });
  }

  /** Gives an existing role the password in effect. */
  public static Outcome setPassword(Connection connection, Credentials role) {
    return inTransaction(
        connection,
        "set the password of role " + role.username(),
        () -> ensurePassword(connection, role));
  }

  /** Whether the role has a password of a rotation other than the one in effect. */
  public static boolean hasFallback(Connection connection, Credentials role) throws SQLException {
    for (var password : role.fallbacks()) {
      if (hasPassword(connection, role, password)) {
        return true;
      }
    }
    return false;
  }

  /** Sets the configured passwords of the roles that exist; one statement on each line. */
  public static String passwordScript(PostgresSettings settings) {
    return Stream.concat(
            settings.rewind().stream(), Stream.of(settings.replication(), settings.superuser()))
        .filter(it -> it.password().isPresent())
        .map(it ->
            "DO $do$ BEGIN IF to_regrole($n$%s$n$) IS NOT NULL THEN ALTER ROLE %1$s PASSWORD '%s'; END IF; END $do$\n"
                .formatted(
                    quote(it.username()),
                    PasswordUtil.encodeScramSha256(it.password().orElseThrow().toCharArray())))
        .collect(Collectors.joining());
  }

  interface Change {
    void run() throws SQLException;
  }

  private static Outcome inTransaction(Connection connection, Change change) {
    return inTransaction(connection, "create the replication and rewind roles", change)
            instanceof Outcome.Failed failed
        ? failed
        : new Outcome.Done("the replication and rewind roles exist");
  }

  static Outcome inTransaction(Connection connection, String task, Change change) {
    try {
      // A transaction is chosen for logging when it begins.
      execute(connection, "SET log_transaction_sample_rate = 0");
      connection.setAutoCommit(false);
      try {
        for (var set : SESSION) {
          execute(connection, set);
        }
        change.run();
        connection.commit();
        return new Outcome.Done(task);
      } catch (SQLException e) {
        connection.rollback();
        throw e;
      } finally {
        connection.setAutoCommit(true);
      }
    } catch (SQLException e) {
      return new Outcome.Failed("could not %s: %s".formatted(task, e.getMessage()));
    }
  }

  private static void ensureBoth(Connection connection, PostgresSettings settings)
      throws SQLException {
    ensureReplication(connection, settings);
    ensureRewind(connection, settings);
  }

  private static void ensureReplication(Connection connection, PostgresSettings settings)
      throws SQLException {
    var role = settings.replication();
    if (isSuperuser(role, settings)) {
      return;
    }
    ensureRole(connection, role, "LOGIN REPLICATION", "rolcanlogin AND rolreplication");
  }

  private static void ensureRewind(Connection connection, PostgresSettings settings)
      throws SQLException {
    var configured = settings.rewind();
    if (configured.isEmpty() || isSuperuser(configured.get(), settings)) {
      return;
    }
    var role = configured.get();
    ensureRole(connection, role, "LOGIN", "rolcanlogin");
    for (var function : REWIND_FUNCTIONS) {
      if (!ask(
          connection,
          "SELECT has_function_privilege(?, ?, 'execute')",
          role.username(),
          "pg_catalog." + function)) {
        execute(
            connection,
            "GRANT EXECUTE ON FUNCTION pg_catalog.%s TO %s"
                .formatted(function, quote(role.username())));
      }
    }
    // Before it can rewind, the source must have checkpointed on its new timeline.
    var server = new ServerTraits(connection.getMetaData().getDatabaseMajorVersion());
    if (server.hasCheckpointRole()
        && !ask(connection, "SELECT pg_has_role(?, 'pg_checkpoint', 'member')", role.username())) {
      execute(connection, "GRANT pg_checkpoint TO " + quote(role.username()));
    }
  }

  private static boolean isSuperuser(Credentials role, PostgresSettings settings) {
    return role.username().equals(settings.superuser().username());
  }

  static void ensureRole(
      Connection connection, Credentials role, String attributes, String condition)
      throws SQLException {
    var name = quote(role.username());
    if (!exists(connection, role)) {
      execute(connection, "CREATE ROLE %s %s".formatted(name, attributes));
    } else if (!ask(
        connection,
        "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = ? AND %s)".formatted(condition),
        role.username())) {
      execute(connection, "ALTER ROLE %s %s".formatted(name, attributes));
    }
    ensurePassword(connection, role);
  }

  private static void ensurePassword(Connection connection, Credentials role) throws SQLException {
    if (role.password().isPresent() && !hasPassword(connection, role, role.password().get())) {
      var salt = new byte[SALT_BYTES];
      new SecureRandom().nextBytes(salt);
      int iterations = Sql.row(connection, ITERATIONS, row -> row.getInt(1));
      var verifier =
          PasswordUtil.encodeScramSha256(role.password().get().toCharArray(), iterations, salt);
      // The date belongs to the previous password.
      var expires =
          ask(
              connection,
              "SELECT rolvaliduntil IS NOT NULL FROM pg_roles WHERE rolname = ?",
              role.username());
      execute(
          connection,
          "ALTER ROLE %s PASSWORD '%s'%s"
              .formatted(
                  quote(role.username()), verifier, expires ? " VALID UNTIL 'infinity'" : ""));
    }
  }

  static boolean exists(Connection connection, Credentials role) throws SQLException {
    return ask(
        connection, "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = ?)", role.username());
  }

  /** Compares the stored verifier with one computed from the same salt. */
  private static boolean hasPassword(Connection connection, Credentials role, String password)
      throws SQLException {
    return Sql.value(
            connection, "SELECT rolpassword FROM pg_authid WHERE rolname = ?", role.username())
        .filter(stored -> {
          // SCRAM-SHA-256$<iterations>:<salt>$<stored key>:<server key>
          var parts = stored.split("[$:]", -1);
          return parts.length == 5
              && parts[0].equals("SCRAM-SHA-256")
              && PasswordUtil.encodeScramSha256(
                      password.toCharArray(),
                      Integer.parseInt(parts[1]),
                      Base64.getDecoder().decode(parts[2].getBytes(StandardCharsets.US_ASCII)))
                  .equals(stored);
        })
        .isPresent();
  }

  static boolean ask(Connection connection, String sql, Object... arguments) throws SQLException {
    return Sql.row(connection, sql, row -> row.getBoolean(1), arguments);
  }

  static String quote(String identifier) {
    return '"' + identifier.replace("\"", "\"\"") + '"';
  }
}
