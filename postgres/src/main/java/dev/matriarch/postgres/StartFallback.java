package dev.matriarch.postgres;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.PostmasterOptions;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Lets PostgreSQL start with its previous libraries and shared memory if it cannot start with those
 * of the dynamic configuration. A member that was unreachable has not tried the change.
 */
record StartFallback(PostgresHost host) {
  /** The spelling of the file is preferred, so that an unchanged value needs no trial. */
  private static final String IN_USE =
      """
      SELECT s.name, coalesce(f.setting, current_setting(s.name))
      FROM pg_settings s LEFT JOIN pg_file_settings f ON f.name = s.name AND f.applied
      WHERE s.name IN ('shared_preload_libraries', 'shared_buffers', 'huge_pages')
      """;

  /**
   * Records the values of the running server, and returns a sentence for each that is a fallback.
   */
  List<String> review(Connection connection, DynamicSettings dynamic) throws SQLException {
    var values = new TreeMap<String, String>();
    var problems = new ArrayList<String>();
    // The commit guard makes the command line the source of every list of libraries.
    var overrides = new PostmasterOptions(host.dataDir()).overrides();
    for (var row : Sql.rows(connection, IN_USE, Sql::columns)) {
      values.put(row.get(0), row.get(1));
      if (overrides.stream().anyMatch(it -> it.startsWith(row.get(0) + "="))
          && isChanged(dynamic, row.get(0), row.get(1))) {
        problems.add(
            "PostgreSQL was started with the previous %s; correct the new value or this host, and restart PostgreSQL"
                .formatted(row.get(0)));
      }
    }
    try {
      if (!ParameterText.read(file()).equals(values)) {
        DurableFiles.replace(file(), ParameterText.of(values));
      }
    } catch (IOException e) {
      problems.add("could not write %s: %s".formatted(file(), e));
    }
    return problems;
  }

  /** The parameters for the command line. The configuration files must be written already. */
  SortedMap<String, String> commandLine(
      Tools tools, DynamicSettings dynamic, PgConf.ServerRole role) {
    var wanted = host.files().onCommandLine(tools, dynamic, role);
    var previous = ParameterText.read(file());
    previous.entrySet().removeIf(it -> !isChanged(dynamic, it.getKey(), it.getValue()));
    if (previous.isEmpty()) {
      return wanted;
    }
    previous.putAll(wanted);
    var trial = new StartCheck(host).trial(tools);
    return trial.failure(new TreeMap<>(), wanted).isPresent()
            && trial.failure(new TreeMap<>(), previous).isEmpty()
        ? previous
        : wanted;
  }

  private boolean isChanged(DynamicSettings dynamic, String name, String value) {
    return !host.settings().parameters().containsKey(name)
        && !dynamic.parameters().getOrDefault(name, value).equals(value);
  }

  private Path file() {
    return host.resources().guardian().controlDir().resolve("started-with");
  }
}
