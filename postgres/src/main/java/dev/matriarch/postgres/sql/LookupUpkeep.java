package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Keeps PgBouncer's lookup working in every database of one running primary. For one thread. */
public final class LookupUpkeep {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Well below the 5 s for which DROP DATABASE waits for the database's sessions to end. */
  private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  /** Only a superuser can have changed the function meanwhile. */
  private static final Duration CHECK_EVERY = Duration.ofMinutes(5);

  private record Database(long oid, String name) {}

  private record Checked(LookupFunction function, Duration until, Optional<String> failure) {}

  private final Map<Database, Checked> checked = new LinkedHashMap<>();
  private final ReusedRoleNames reusedNames = new ReusedRoleNames();

  /**
   * Does what is due, and returns the first problem.
   *
   * @param connection an open one to {@code server}
   */
  public Optional<String> run(PgConnection server, Connection connection, LookupFunction function)
      throws SQLException {
    reusedNames.endSessions(connection);
    if (!LookupRole.exists(connection, function.role())) {
      return Optional.empty();
    }
    LookupRole.endBlockingSessions(connection, function.role());
    var denied = failure(LookupRole.admit(connection, function.role()));
    var databases =
        Sql.rows(
            connection,
            "SELECT oid, datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER"
                + " BY oid DESC",
            row -> new Database(row.getLong(1), row.getString(2)));
    checked.keySet().retainAll(Set.copyOf(databases));
    for (var database : databases) {
      var last = checked.get(database);
      if (last == null
          || !last.function().equals(function)
          || HostClock.now().compareTo(last.until()) >= 0) {
        var failure =
            ensure(server.in(database.name()), function, connection)
                .map(it ->
                    "%s in database %s: %s".formatted(LookupFunction.FAILURE, database.name(), it));
        checked.put(
            database,
            new Checked(
                function,
                HostClock.now().plus(failure.isPresent() ? RETRY_AFTER : CHECK_EVERY),
                failure));
      }
    }
    return checked.values().stream()
        .flatMap(it -> it.failure().stream())
        .findFirst()
        .or(() -> denied);
  }

  /** The login can wait for a command that in turn waits for PgBouncer's idle sessions. */
  private static Optional<String> ensure(
      PgConnection database, LookupFunction function, Connection open) throws SQLException {
    if (attempt(database, function, FIRST_TIMEOUT).isEmpty()) {
      return Optional.empty();
    }
    LookupRole.endBlockingSessions(open, function.role());
    return attempt(database, function, TIMEOUT);
  }

  private static Optional<String> attempt(
      PgConnection database, LookupFunction function, Duration timeout) {
    try (var connection = database.open(PgConnection.SHORT_JOB, timeout)) {
      return failure(function.ensure(connection));
    } catch (SQLException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static Optional<String> failure(Outcome outcome) {
    return outcome instanceof Outcome.Failed(var reason) ? Optional.of(reason) : Optional.empty();
  }
}
