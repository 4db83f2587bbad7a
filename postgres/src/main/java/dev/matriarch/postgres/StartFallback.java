package dev.matriarch.postgres;

import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.StandbyLimits;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The values with which PostgreSQL last ran, for a start that fails with those of the cluster. They
 * go on the command line, which no reload overrides. So they are only of parameters that need a
 * restart, and the server is then as it was before that restart.
 */
public record StartFallback(PostgresHost host) {
  /** Lists the parameters that have their previous value. */
  private static final String PREVIOUS = "matriarch.previous";

  /** In the file: the parameters whose values came from the agent, which may remove them. */
  private static final String CONFIGURED = "matriarch.configured";

  /** In the file. A later version may no longer know a parameter that was removed. */
  private static final String MAJOR = "matriarch.major";

  /**
   * A removed parameter keeps its source until the restart. One on the command line has no source
   * file, and counts for as long as it is a fallback, or differs from the default. A recovery
   * target belongs to one start.
   */
  private static final String FROM_AGENT =
      """
      SELECT lower(s.name)
        FROM pg_settings s LEFT JOIN pg_file_settings f ON f.name = lower(s.name) AND f.applied
       WHERE context = 'postmaster' AND s.name NOT LIKE 'recovery_target%'
         AND CASE WHEN s.source <> 'command line' THEN s.sourcefile = current_setting('config_file')
                  WHEN f.name IS NOT NULL THEN f.sourcefile = current_setting('config_file')
                  ELSE lower(s.name) = ANY (string_to_array(?, ','))
                       AND (s.setting <> s.boot_val OR lower(s.name) = ANY (string_to_array(current_setting(?, true), ',')))
             END
       ORDER BY 1
      """;

  /**
   * The spelling of the file is preferred, so that an unchanged value compares as equal. A running
   * server keeps its log if it cannot write to a new directory, but one that starts exits.
   */
  private static final String IN_USE =
      """
      SELECT lower(s.name), coalesce(f.setting, current_setting(s.name))
        FROM pg_settings s LEFT JOIN pg_file_settings f ON f.name = lower(s.name) AND f.applied
       WHERE context = 'postmaster'
         AND s.name NOT IN ('listen_addresses', 'port', 'cluster_name', 'hot_standby')
      UNION ALL
      SELECT 'log_directory', coalesce(substring(pg_current_logfile(), '(.*)/'), current_setting('log_directory'))
      """;

  /**
   * Records the values of the running server, and returns a sentence for each that is a fallback.
   */
  List<String> review(Connection connection) throws SQLException {
    var values = new TreeMap<String, String>();
    Sql.rows(connection, IN_USE, Sql::columns).forEach(it -> values.put(it.get(0), it.get(1)));
    var recorded = ParameterText.read(file());
    var fromAgent =
        Sql.rows(
            connection,
            FROM_AGENT,
            row -> row.getString(1),
            recorded.getOrDefault(CONFIGURED, ""),
            PREVIOUS);
    values.put(CONFIGURED, String.join(",", fromAgent));
    values.put(MAJOR, major());
    var names =
        Sql.rows(
            connection,
            "SELECT unnest(string_to_array(current_setting(?, true), ','))",
            row -> row.getString(1),
            PREVIOUS);
    var problems = new ArrayList<String>();
    changed(values, Map.of()).keySet().stream()
        .filter(names::contains)
        .map(it ->
            "PostgreSQL was started with the previous %s; correct the new value or this host, and restart PostgreSQL"
                .formatted(it))
        .forEach(problems::add);
    try {
      if (!recorded.equals(values)) {
        DurableFiles.replace(file(), ParameterText.of(values));
      }
    } catch (IOException e) {
      problems.add("could not write %s: %s".formatted(file(), e));
    }
    return problems;
  }

  /**
   * The previous values of the parameters that were changed in the configuration file, or removed.
   */
  public SortedMap<String, String> previous() {
    return changed(ParameterText.read(file()), Map.of());
  }

  /**
   * The command line with the previous values; empty if nothing has changed. The configuration
   * files must be written already.
   */
  Optional<SortedMap<String, String>> commandLine(
      SortedMap<String, String> wanted, PgConf.ServerRole role) {
    var previous = changed(ParameterText.read(file()), wanted);
    SortedMap<String, String> all = new TreeMap<>(wanted);
    all.putAll(previous);
    if (!(role instanceof PgConf.ServerRole.Primary)
        && host.control() instanceof ControlData.Reading.Read(var control)) {
      all.putAll(StandbyLimits.raised(all, control));
    }
    previous.keySet().removeIf(it -> wanted.containsKey(it) && wanted.get(it).equals(all.get(it)));
    all.put(PREVIOUS, String.join(",", previous.keySet()));
    return Optional.of(all).filter(_ -> !previous.isEmpty());
  }

  /**
   * The command line for the first attempt. Too much shared memory does not fail a start in a
   * container, which is killed only once the memory is used.
   */
  SortedMap<String, String> first(
      Tools tools, SortedMap<String, String> wanted, PgConf.ServerRole role) {
    if (!previous().containsKey("shared_buffers")) {
      return wanted;
    }
    var trial = new StartCheck(host).trial(tools);
    var previous = commandLine(wanted, role).orElse(wanted);
    try {
      return trial.failure(new TreeMap<>(), wanted).isPresent()
              && trial.failure(new TreeMap<>(), previous).isEmpty()
          ? previous
          : wanted;
    } catch (IOException _) {
      return wanted;
    }
  }

  /** The member's own file is left out: its mistakes cannot take down the whole cluster. */
  private SortedMap<String, String> changed(
      SortedMap<String, String> values, Map<String, String> commandLine) {
    var configured = ParameterText.read(ConfLocation.of(host.settings()).main());
    configured.putAll(commandLine);
    var fromAgent =
        major().equals(values.get(MAJOR))
            ? List.of(values.getOrDefault(CONFIGURED, "").split(","))
            : List.<String>of();
    var changed = new TreeMap<>(values);
    changed.keySet().removeIf(it -> !configured.containsKey(it) && !fromAgent.contains(it));
    changed.entrySet().removeIf(it -> it.getValue().equals(configured.get(it.getKey())));
    changed.keySet().removeAll(host.settings().parameters().keySet());
    changed.keySet().removeAll(host.settings().serverKeys().parameterNames());
    return changed;
  }

  private String major() {
    return PgVersion.majorOf(host.dataDir()).map(String::valueOf).orElse("");
  }

  private Path file() {
    return host.resources().guardian().controlDir().resolve("started-with");
  }
}
