package dev.matriarch.postgres;

import dev.matriarch.postgres.conf.ConfLocation;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.SettingLookup;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.PostmasterOptions;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The library that keeps a commit from being canceled while it waits for standbys. Only the
 * postmaster's command line names it, so no copy of the data depends on it. All methods block.
 */
public record CommitGuard(PostgresHost host) {
  /** The directory beside the guardian, with a subdirectory for each major version. */
  public static final String DIRECTORY = "commit-guard";

  static final String LIBRARIES = "shared_preload_libraries";

  private static final Logger LOG = LoggerFactory.getLogger(CommitGuard.class);

  /** The view omits a parameter that no library has defined, even if someone has set it. */
  private static final String IS_LOADED =
      "SELECT name FROM pg_settings WHERE name = 'matriarch.commit_guard'";

  private static final String CONSEQUENCE =
      "runs PostgreSQL without the commit guard, so a canceled commit can report success and be"
          + " lost";

  /** Whether the next start can load the library. */
  sealed interface Trial {
    /** The value of {@code shared_preload_libraries}: the library, and then the user's list. */
    record Passed(String libraries) implements Trial {}

    record Failed(String reason) implements Trial {}
  }

  /**
   * Passes only if a postmaster was seen to load the whole list, so that the library never fails a
   * start. The configuration files must be written already.
   *
   * @param commandLine the other parameters of the start
   */
  Trial trial(Tools tools, Map<String, String> commandLine) {
    Path library;
    try {
      library = file(tools).toRealPath();
    } catch (IOException _) {
      return new Trial.Failed("%s is missing".formatted(file(tools)));
    }
    var conf = new PgConf(ConfLocation.of(host.settings()), tools.binaries().version());
    var users =
        Optional.ofNullable(commandLine.get(LIBRARIES))
            .or(new SettingLookup(tools.binaries(), tools.user(), conf, LIBRARIES)::ifReadable);
    if (users.isEmpty()) {
      return new Trial.Failed("could not read %s from the configuration".formatted(LIBRARIES));
    }
    var libraries = users.get().isEmpty() ? library.toString() : library + "," + users.get();
    var parameters = new TreeMap<>(commandLine);
    parameters.put(LIBRARIES, libraries);
    return new StartCheck(host)
        .trial(tools)
        .doubtAbout(library, parameters)
        .<Trial>map(Trial.Failed::new)
        .orElseGet(() -> new Trial.Passed(libraries));
  }

  private Path file(Tools tools) {
    return host.resources()
        .guardian()
        .program()
        .resolveSibling(DIRECTORY)
        .resolve(Integer.toString(tools.binaries().version().major()))
        .resolve(PostmasterOptions.COMMIT_GUARD);
  }

  /**
   * The condition of a running server that lacks the library, if commits wait for standbys. A
   * server that has loaded it loses the last mention of it in its data directory.
   */
  public Optional<Condition> review(DynamicSettings dynamic) throws SQLException {
    if (isLoaded()) {
      try {
        new PostmasterOptions(host.dataDir()).removeCommitGuard();
      } catch (IOException e) {
        LOG.debug("could not remove the commit guard from postmaster.opts", e);
      }
      return Optional.empty();
    }
    if (dynamic.synchronous().mode() == SyncMode.OFF) {
      return Optional.empty();
    }
    var next =
        switch (host.resources().tools().find()) {
          case PostgresInstallation.Search.Missing(var reason) -> new Trial.Failed(reason);
          case PostgresInstallation.Search.Found(var tools) -> {
            var role = new PgConf.ServerRole.Primary();
            yield trial(tools, host.parameters().onCommandLine(tools, dynamic, role));
          }
        };
    var restart = "`matriarch restart %s`".formatted(host.agent().name());
    return Optional.of(
        switch (next) {
          case Trial.Passed _ ->
              ConditionCode.COMMIT_GUARD_MISSING
                  .of(CONSEQUENCE)
                  .with(Severity.NOTE)
                  .advise("Run " + restart);
          case Trial.Failed(var reason) ->
              ConditionCode.COMMIT_GUARD_MISSING
                  .of("%s: %s".formatted(CONSEQUENCE, reason))
                  .advise("Remove the cause, or install Matriarch again. Then run " + restart);
        });
  }

  private boolean isLoaded() throws SQLException {
    try (var connection =
        host.local().open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      return Sql.value(connection, IS_LOADED).isPresent();
    }
  }
}
