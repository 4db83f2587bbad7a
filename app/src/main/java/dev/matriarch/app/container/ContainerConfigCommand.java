package dev.matriarch.app.container;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code container-config}: reads the configuration for the image's shell scripts. */
@Command(
    name = "container-config",
    hidden = true,
    description =
        "Print the agent's directory, the data directory, and the REST API's scheme, host and"
            + " port.",
    mixinStandardHelpOptions = true)
public final class ContainerConfigCommand implements Callable<Integer> {
  private static final String REQUIRED =
      "Mount a member's folder from \"matriarch init --compose\" at /etc/matriarch, or set"
          + " PATRONI_CLUSTER_MEMBERS, POSTGRES_PASSWORD, PATRONI_REPLICATION_PASSWORD and"
          + " PATRONI_RESTAPI_PASSWORD.";

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "PATH", description = "The configuration file or directory.")
  private Path path = Path.of("");

  @Option(
      names = "--defaults",
      paramLabel = "HOST",
      description = "First write the image's defaults for this host name into the directory.")
  private Optional<String> host = Optional.empty();

  @Override
  public Integer call() throws IOException {
    if (host.isPresent()) {
      Files.writeString(
          path.resolve("image.yml"), new ImageDefaults(host.get(), System.getenv()).text());
    }
    var settings = load();
    if (host.isPresent() && lacksPassword(settings)) {
      throw new CliFailure("the superuser or the replication role has no password. " + REQUIRED);
    }
    var rest = settings.restApi().listen();
    var out = spec.commandLine().getOut();
    out.println(settings.cluster().dataDir());
    out.println(settings.postgresql().map(it -> it.dataDir().toString()).orElse(""));
    out.println(settings.restApi().tls().isPresent() ? "https" : "http");
    out.println(ListenAddress.isWildcard(rest.host()) ? "127.0.0.1" : rest.host());
    out.println(rest.port());
    return CommandLine.ExitCode.OK;
  }

  private AgentSettings load() {
    return switch (SettingsLoader.load(ConfigurationSource.of(Optional.of(path)))) {
      case SettingsResult.Loaded(var settings, _) -> settings;
      case SettingsResult.Invalid(var problems, _) ->
          throw new CliFailure(
              "the configuration is not valid:\n"
                  + problems.stream().map(Problem::format).collect(Collectors.joining("\n"))
                  + (host.isPresent() ? "\n" + REQUIRED : ""));
    };
  }

  private static boolean lacksPassword(AgentSettings settings) {
    return settings
        .postgresql()
        .filter(it -> it.superuser().password().isEmpty() || it.replication().password().isEmpty())
        .isPresent();
  }
}
