package dev.matriarch.postgres.connection;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.process.PgVersion;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The parameters that the agent's sessions depend on. They are sent with the login, which overrides
 * the defaults of the server, the database and the role.
 *
 * <p>The JDBC driver sends {@code DateStyle} and {@code TimeZone} itself. {@code
 * synchronous_commit} is left alone on the agent's own server, because the agent reads from it what
 * clients wait for; each session that commits sets it.
 *
 * <p>The login itself commits if a login trigger writes. It must not wait for a synchronous
 * standby, because the session may be the one that replaces or repairs that standby.
 */
public final class SessionSettings {
  private static final Map<String, String> FOR_QUERIES =
      Map.ofEntries(
          Map.entry("role", "none"),
          Map.entry("search_path", "pg_catalog"),
          // A standby refuses every query of a serializable transaction.
          Map.entry("default_transaction_isolation", "read committed"),
          Map.entry("default_transaction_read_only", "off"),
          Map.entry("exit_on_error", "off"),
          // A missing library would fail the login.
          Map.entry("local_preload_libraries", ""),
          Map.entry("client_encoding", "UTF8"),
          Map.entry("client_min_messages", "notice"),
          Map.entry("bytea_output", "hex"),
          Map.entry("IntervalStyle", "postgres"),
          Map.entry("standard_conforming_strings", "on"),
          Map.entry("array_nulls", "on"),
          Map.entry("transform_null_equals", "off"),
          Map.entry("quote_all_identifiers", "off"),
          // Either takes longer than any query of the agent.
          Map.entry("jit", "off"),
          Map.entry("max_parallel_workers_per_gather", "0"));

  /**
   * Polling would crowd the clients' statements out of the logs and statistics. Changes of roles
   * and privileges are rare, and stay in the audit log. Only a superuser may set these.
   */
  private static final Map<String, String> UNLOGGED =
      Map.of(
          "auto_explain.log_min_duration", "-1",
          "log_duration", "off",
          "log_min_duration_sample", "-1",
          "log_min_duration_statement", "-1",
          "log_replication_commands", "off",
          "log_statement", "none",
          "log_transaction_sample_rate", "0",
          "pg_stat_statements.track", "none",
          "pgaudit.log", "role",
          "pgaudit.role", "");

  private SessionSettings() {}

  /** For a session that runs SQL. */
  public static SortedMap<String, String> forQueries(ServerTraits server) {
    var settings = withoutTimeouts(server);
    settings.putAll(FOR_QUERIES);
    return settings;
  }

  /** For the superuser. Any other role that sends these is refused. */
  static SortedMap<String, String> forSuperuser(ServerTraits server) {
    var settings = forQueries(server);
    settings.putAll(uninterrupted(server));
    settings.putAll(UNLOGGED);
    settings.put("session_preload_libraries", "");
    settings.put("lc_messages", "C");
    return settings;
  }

  /**
   * For another program that logs in as the superuser. It keeps the session's libraries, which a
   * restore can depend on.
   */
  public static SortedMap<String, String> forSuperusersProgram(ServerTraits server) {
    var settings = withLocalCommits(uninterrupted(server));
    settings.putAll(UNLOGGED);
    settings.put("role", "none");
    settings.put("default_transaction_read_only", "off");
    return settings;
  }

  /** No timeout and no login trigger. Only a superuser may set these, also for another role. */
  public static SortedMap<String, String> uninterrupted(ServerTraits server) {
    var settings = withoutTimeouts(server);
    if (server.hasLoginTriggers()) {
      settings.put("event_triggers", "off");
    }
    return settings;
  }

  /**
   * For a session that only reads, as a role that may be unable to turn login triggers off. They
   * can depend on the usual {@code search_path}, so the session must set it after the login.
   */
  public static SortedMap<String, String> forReader(ServerTraits server) {
    var settings = withLocalCommits(forQueries(server));
    settings.remove("search_path");
    return settings;
  }

  private static SortedMap<String, String> withLocalCommits(SortedMap<String, String> settings) {
    settings.put("synchronous_commit", "local");
    return settings;
  }

  /** All that a physical replication connection depends on. */
  public static SortedMap<String, String> withoutTimeouts(ServerTraits server) {
    var settings = new TreeMap<String, String>();
    server.sessionTimeouts().forEach(name -> settings.put(name, "0"));
    return settings;
  }

  /** {@code PGOPTIONS} for another program, with any role, on the server of this data directory. */
  public static String forProgram(Path dataDir) {
    var major = PgVersion.majorOf(dataDir).orElse(ServerTraits.OLDEST);
    return options(withLocalCommits(withoutTimeouts(new ServerTraits(major))));
  }

  /** As the value of the connection parameter {@code options}. */
  public static String options(SortedMap<String, String> settings) {
    return settings.entrySet().stream()
        .map(it -> "-c %s=%s".formatted(it.getKey(), it.getValue().replace(" ", "\\ ")))
        .collect(Collectors.joining(" "));
  }
}
