package dev.matriarch.app.cli.password;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.password.RotationFile;
import dev.matriarch.config.yaml.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code password show}: reads local files, because the REST API never returns a password. */
@Command(
    name = "show",
    description = "Print a password that is in effect. Run it on a member's host.")
final class ShowCommand extends ClusterCommand {
  @Parameters(paramLabel = "ACCOUNT", description = PasswordCommand.ACCOUNTS + ".")
  private String name = "";

  @Override
  public Integer call() {
    var account = PasswordCommand.account(name);
    var settings =
        switch (SettingsLoader.load(TargetCluster.agentFile(connection, spec))) {
          case SettingsResult.Loaded loaded -> loaded.settings();
          case SettingsResult.Invalid(var problems, _) ->
              throw new CliFailure(
                  String.join("\n", problems.stream().map(Problem::format).toList()));
        };
    var agentDir = settings.cluster().dataDir();
    if (!Files.isExecutable(agentDir)) {
      throw new CliFailure(
          "could not open %s. Run the command on a member's host, as root or as the agent's user."
              .formatted(agentDir));
    }
    try {
      var _ = RotationFile.in(agentDir).read();
    } catch (IOException e) {
      throw new CliFailure(String.valueOf(e.getMessage()));
    }
    out()
        .println(
            Optional.ofNullable(RotatedSettings.logins(settings).get(account))
                .orElseThrow(
                    () -> new CliFailure("%s has no %s password".formatted(settings.name(), name)))
                .password());
    return 0;
  }
}
