package dev.matriarch.routing.pgbouncer;

import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the databases whose clients wait for a password lookup that the primary refuses, as after a
 * mistyped name. Before 1.22, PgBouncer does not tell these clients, and repeats its login until
 * {@code query_wait_timeout}. For one thread.
 *
 * <p>A list of the existing databases would need a reload for each new one, and {@code auth_dbname}
 * would hide from the lookup function which database a client asks for.
 */
final class RefusedLookups {
  private static final Logger LOG = LoggerFactory.getLogger(RefusedLookups.class);

  /** No such database, closed, connection limit, not admitted, no CONNECT privilege. */
  private static final String REFUSALS = "3D000|55000|53300|28000|42501";

  private static final int TRIED_MAX = 20;

  private final PostgresHost host;
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private Optional<BackgroundTask> trial = Optional.empty();

  RefusedLookups(PostgresHost host) {
    this.host = host;
  }

  /**
   * Those that were refused since the last call, and still wait. It tries the others in the
   * background, because the primary's host may be dead.
   *
   * @param config of {@code SHOW CONFIG}
   */
  Set<String> find(Console console, Map<String, String> config, Endpoint primary)
      throws IOException {
    if (trial.filter(BackgroundTask::isAlive).isPresent()) {
      return Set.of();
    }
    var role = config.getOrDefault("auth_user", "");
    var waiting = waiting(console, role);
    var found = new HashSet<>(refused);
    refused.clear();
    found.retainAll(waiting);
    waiting.removeAll(found);
    if (!waiting.isEmpty()) {
      var entries =
          console.run("SHOW DATABASES", it -> waiting.contains(it.get("name"))).stream()
              .filter(it -> "0".equals(it.get("paused")))
              .filter(it -> DatabasesFile.targetOf(it).equals(Optional.of(primary)))
              .limit(TRIED_MAX)
              .toList();
      trial =
          Optional.of(
              BackgroundTask.start(
                  "pgbouncer-lookups", () -> tryLogins(primary, role, tls(config), entries)));
    }
    return Set.copyOf(found);
  }

  /**
   * Only databases with no server connection, and no clients but those that wait for a lookup. KILL
   * ends idle clients too, and a refusal such as the connection limit can pass.
   */
  private static Set<String> waiting(Console console, String role) throws IOException {
    var waiting = new HashSet<String>();
    var inUse = new HashSet<String>();
    for (var pool : console.run("SHOW POOLS")) {
      var database = pool.getOrDefault("database", "");
      var isLookup = role.equals(pool.get("user"));
      if (hasAny(pool, "sv_active", "sv_idle", "sv_used", "sv_tested")
          || (!isLookup && hasAny(pool, "cl_active", "cl_waiting"))) {
        inUse.add(database);
      } else if (hasAny(pool, "cl_waiting")) {
        waiting.add(database);
      }
    }
    waiting.removeAll(inUse);
    return waiting;
  }

  private static boolean hasAny(Map<String, String> pool, String... columns) {
    return Stream.of(columns).anyMatch(it -> !"0".equals(pool.get(it)));
  }

  private static Map<String, String> tls(Map<String, String> config) {
    var mode = config.getOrDefault("server_tls_sslmode", "prefer");
    var authorities = config.getOrDefault("server_tls_ca_file", "");
    return mode.startsWith("verify") && !authorities.isEmpty()
        ? Map.of("sslmode", mode, "sslrootcert", authorities)
        : Map.of("sslmode", mode);
  }

  private void tryLogins(
      Endpoint primary, String role, Map<String, String> tls, List<Map<String, String>> entries) {
    try {
      var password = RotatedSettings.lookup(host.agent()).map(it -> it.passwords().get(role));
      if (password.isPresent()) {
        var server = PgConnection.to(primary, new Credentials(role, password, new TreeMap<>(tls)));
        for (var entry : entries) {
          if (isRefused(server.in(entry.getOrDefault("database", "")))) {
            refused.add(entry.getOrDefault("name", ""));
          }
        }
      }
    } catch (IOException e) {
      LOG.debug("could not read the password of PgBouncer's lookup role", e);
    }
  }

  private static boolean isRefused(PgConnection database) {
    try {
      database.checkLogin();
      return false;
    } catch (SQLException e) {
      return String.valueOf(e.getSQLState()).matches(REFUSALS);
    }
  }
}
