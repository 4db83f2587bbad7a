package dev.matriarch.routing.pgbouncer;

import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that keep a client from executing another client's prepared statement. Drivers give
 * their statements the same names in every session, and transaction pooling shares the sessions.
 * PgBouncer never tracks the unnamed statement, which lib/pq prepares and executes in two steps.
 *
 * @param required what PgBouncer needs in addition to the operator's file and its own defaults
 */
public record StatementIsolation(SortedMap<String, String> required) {
  /**
   * From 1.21 on, PgBouncer can track each client's statements. From 1.24 on it does by default.
   */
  private static final String TRACKED = "max_prepared_statements";

  private static final String TRACKED_MAX = "200";
  private static final String RESETS_ALWAYS = "server_reset_query_always";
  private static final String RESET_QUERY = "server_reset_query";
  private static final String DEALLOCATE = "DEALLOCATE ALL";

  /** Any simple query drops the unnamed statement, and this one does nothing else. */
  private static final String EMPTY_QUERY = ";";

  private static final String DISCARD = "DISCARD ALL";

  /**
   * Asks PgBouncer what its version can do.
   *
   * @param databaseOptions the values of {@code pgbouncer.databases}
   */
  public static StatementIsolation of(
      Console console, OperatorFile own, Collection<String> databaseOptions) throws IOException {
    var byDefault =
        console.run("SHOW CONFIG", it -> TRACKED.equals(it.get("key"))).stream()
            .map(it -> it.getOrDefault("default", "0"))
            .findFirst();
    return of(console.version(), byDefault, own, databaseOptions);
  }

  /** {@code byDefault} is empty if this version cannot track statements, and rejects the key. */
  static StatementIsolation of(
      String version,
      Optional<String> byDefault,
      OperatorFile own,
      Collection<String> databaseOptions) {
    // In session mode the reset query must clear all that the previous client has left.
    var hasSessions =
        own.hasSessionPools()
            || Stream.of("", "session").anyMatch(own.get("pool_mode")::equalsIgnoreCase)
            || databaseOptions.stream().anyMatch(OperatorFile::setsSessionMode);
    // 1.21 does not notice the DEALLOCATE ALL that psycopg sends, and then fails other clients.
    var isUnsafe = version.startsWith("1.21.") && own.get(TRACKED).isEmpty();
    var required = new TreeMap<String, String>();
    if (byDefault.isPresent() && !isUnsafe && !own.get(TRACKED).equals("0")) {
      if (own.get(TRACKED).isEmpty() && byDefault.get().equals("0")) {
        required.put(TRACKED, TRACKED_MAX);
      }
      if (own.get(RESETS_ALWAYS).isEmpty() && !hasSessions) {
        required.putAll(Map.of(RESETS_ALWAYS, "1", RESET_QUERY, EMPTY_QUERY));
      }
    } else if (!resets(own.settings())) {
      required.putAll(Map.of(RESETS_ALWAYS, "1", RESET_QUERY, hasSessions ? DISCARD : DEALLOCATE));
    }
    return new StatementIsolation(required);
  }

  /** Higher for an older PgBouncer, whose settings are safe for a newer one too. */
  int strictness() {
    return resets(required) ? Integer.MAX_VALUE : required.size();
  }

  /** As lines of {@code pgbouncer.ini}, for a message. */
  public String text() {
    return required.entrySet().stream()
        .map(it -> "\"%s = %s\"".formatted(it.getKey(), it.getValue()))
        .collect(Collectors.joining(" and "));
  }

  /** Whether PgBouncer drops all statements after each transaction. */
  private static boolean resets(Map<String, String> config) {
    return "1".equals(config.get(RESETS_ALWAYS))
        && config
            .getOrDefault(RESET_QUERY, DISCARD)
            .matches("(?i).*\\b(DEALLOCATE|DISCARD)\\s+ALL\\b.*");
  }

  /** Whether a client's named statements outlast its transaction, by {@code SHOW CONFIG}. */
  static boolean keepsStatements(Map<String, String> config) {
    return !config.getOrDefault(TRACKED, "0").equals("0") && !resets(config);
  }

  /** Whether these values, of a file or of {@code SHOW CONFIG}, suffice. */
  public boolean isIn(Map<String, String> values) {
    // After an upgrade, one reload replaces the reset by the tracking.
    return values.entrySet().containsAll(required.entrySet())
        || (!resets(required) && resets(values));
  }

  /** Lasts until the next reload. */
  void set(Console console) throws IOException {
    for (var it : required.entrySet()) {
      var _ = console.run("SET %s = '%s'".formatted(it.getKey(), it.getValue()));
    }
  }
}
