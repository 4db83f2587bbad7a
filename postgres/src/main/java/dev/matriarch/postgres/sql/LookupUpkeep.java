package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;

/** Keeps PgBouncer's lookup working in every database of one running primary. For one thread. */
public final class LookupUpkeep {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Well below the 5 s for which DROP DATABASE waits for the database's sessions to end. */
  private static final Duration DUTIES_EVERY = Duration.ofMillis(500);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

  /** Only a superuser can have changed the function meanwhile. */
  private static final Duration CHECK_EVERY = Duration.ofMinutes(5);

  private record Database(long oid, String name) {}

  private record Checked(LookupFunction function, Duration until, Optional<String> failure) {}

  private final Map<Database, Checked> checked = new LinkedHashMap<>();
  private final ReusedRoleNames reusedNames = new ReusedRoleNames();

  private List<Database> newestFirst = List.of();
  private Optional<String> denied = Optional.empty();
  private Duration dutiesAt = Duration.ZERO;

  /**
   * Does what is due, and returns the first problem. Visiting the databases can take minutes, so
   * the other duties are repeated meanwhile, and a database that has appeared is visited next.
   *
   * @param connection an open one to {@code server}
   */
  public Optional<String> run(PgConnection server, Connection connection, LookupFunction function)
      throws SQLException, InterruptedException {
    var began = HostClock.now();
    doDuties(connection, function.role());
    for (var due = next(function, began); due.isPresent(); due = next(function, began)) {
      var database = due.get();
      var visit = new FutureTask<>(() -> attempt(server.in(database.name()), function));
      var task = BackgroundTask.start("lookup function", visit);
      do {
        if (HostClock.now().compareTo(dutiesAt) >= 0) {
          doDuties(connection, function.role());
        }
      } while (!task.join(dutiesAt.minus(HostClock.now())));
      var failure =
          visit
              .resultNow()
              .map(it ->
                  "%s in database %s: %s".formatted(LookupFunction.FAILURE, database.name(), it));
      var until = HostClock.now().plus(failure.isPresent() ? RETRY_AFTER : CHECK_EVERY);
      checked.put(database, new Checked(function, until, failure));
    }
    checked.keySet().retainAll(Set.copyOf(newestFirst));
    return checked.values().stream()
        .flatMap(it -> it.failure().stream())
        .findFirst()
        .or(() -> denied);
  }

  private void doDuties(Connection connection, String role) throws SQLException {
    reusedNames.endSessions(connection);
    if (LookupRole.exists(connection, role)) {
      // The login of a visit can wait for a command that in turn waits for these sessions.
      LookupRole.endBlockingSessions(connection, role);
      denied = failure(LookupRole.admit(connection, role));
      newestFirst =
          Sql.rows(
              connection,
              "SELECT oid, datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER"
                  + " BY oid DESC",
              row -> new Database(row.getLong(1), row.getString(2)));
    } else {
      denied = Optional.empty();
      newestFirst = List.of();
    }
    dutiesAt = HostClock.now().plus(DUTIES_EVERY);
  }

  /** None is due twice in one run, so those that fail cannot starve the others. */
  private Optional<Database> next(LookupFunction function, Duration began) {
    return newestFirst.stream()
        .filter(it -> {
          var last = checked.get(it);
          return last == null
              || !last.function().equals(function)
              || began.compareTo(last.until()) >= 0;
        })
        .findFirst();
  }

  private static Optional<String> attempt(PgConnection database, LookupFunction function) {
    try (var connection = database.open(PgConnection.SHORT_JOB, TIMEOUT)) {
      return failure(function.ensure(connection));
    } catch (SQLException | RuntimeException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static Optional<String> failure(Outcome outcome) {
    return outcome instanceof Outcome.Failed(var reason) ? Optional.of(reason) : Optional.empty();
  }
}
