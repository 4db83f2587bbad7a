package dev.matriarch.app.configuration;

import dev.matriarch.config.SettingsWarnings;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.RoleSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.source.PrintedConfiguration;
import dev.matriarch.config.takeover.Takeover;
import dev.matriarch.postgres.conf.HbaCheck;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.sync.SyncVersions;
import dev.matriarch.protocol.settings.SettingsRole;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/** {@code --validate-config}: everything that is wrong with a file, one line each. */
public final class ConfigurationCheck {
  private ConfigurationCheck() {}

  /**
   * Prints what is wrong; exit status 0 for a file that an agent can run with, otherwise 1.
   *
   * @param shows whether to print the configuration, and then nothing else on standard output
   */
  public static int run(ConfigurationSource source, boolean shows, CommandLine command) {
    if (shows) {
      PrintedConfiguration.of(source).ifPresent(command.getOut()::print);
      command.getOut().flush();
    }
    return switch (AgentFile.read(source)) {
      case AgentFile.Usable(var settings, _, _, var warnings) -> {
        warn(warnings, command);
        yield checkOnHost(settings, warnings, shows, command);
      }
      case AgentFile.Refused(var problems, var warnings) -> {
        warn(warnings, command);
        problems.forEach(problem -> command.getErr().println(problem.format()));
        yield 1;
      }
    };
  }

  /** Runs the checks that depend on this host: its data directory and its PostgreSQL binaries. */
  private static int checkOnHost(
      AgentSettings settings, List<String> warnings, boolean shows, CommandLine command) {
    settings.postgresql().ifPresent(it -> warn(it.withoutPassword(), command));
    switch (AgentFile.takeover(settings)) {
      case Takeover.Begin(var onDisk, var notes) -> {
        var takeover = TakeoverCheck.of(onDisk, warnings);
        warn(settings.store().isEmpty() ? notes : takeover.notes(), command);
        warn(invalidHba(takeover.inForce()), command);
        warn(unsupportedSettings(takeover.inForce()), command);
        var refusal = takeover.unread().or(takeover::refusal);
        if (refusal.isPresent()) {
          command.getErr().println(refusal.get());
          return 1;
        }
      }
      case Takeover.Unreadable(var reason) -> warn(List.of(reason), command);
      case Takeover.Unusable(var reason) -> {
        command.getErr().println(reason);
        return 1;
      }
    }
    if (!shows) {
      command.getOut().println("the configuration is valid");
    }
    return CommandLine.ExitCode.OK;
  }

  private static List<String> invalidHba(AgentSettings settings) {
    return SettingsWarnings.hbaLines(settings).entrySet().stream()
        .flatMap(key -> HbaCheck.bySyntax(key.getValue()).stream().map(it -> it.in(key.getKey())))
        .map(it -> it + "; PostgreSQL would fail to start")
        .toList();
  }

  /**
   * The settings that the installed PostgreSQL does not support or rejects; empty if none is
   * installed.
   */
  private static List<String> unsupportedSettings(AgentSettings settings) {
    if (settings.postgresql().isEmpty()) {
      return List.of();
    }
    var local = settings.postgresql().get();
    var dynamic = DynamicSettingsReader.read(settings.bootstrap().dcs()).settings();
    return switch (PgBinaries.find(local.binDir(), PgVersion.majorOf(local.dataDir()))) {
      case PgBinaries.Search.Found(var binaries) ->
          Stream.concat(
                  Stream.concat(
                      binaries.version().traits().untested().stream(),
                      SyncVersions.problem(binaries.version(), dynamic).stream()),
                  Stream.of(SettingsRole.values())
                      .map(it -> RoleSettings.of(it, dynamic, local))
                      .map(it -> EffectiveParameters.of(it.dynamic(), it.local(), settings.scope()))
                      .distinct()
                      .flatMap(it -> new ParameterTrial(binaries).refused(it).stream())
                      .flatMap(List::stream)
                      .map(it -> it.sentence(binaries.version())))
              .distinct()
              .toList();
      case PgBinaries.Search.Missing _ -> List.of();
    };
  }

  private static void warn(List<String> warnings, CommandLine command) {
    warnings.forEach(warning -> command.getErr().println("warning: " + warning));
  }
}
