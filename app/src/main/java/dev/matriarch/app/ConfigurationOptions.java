package dev.matriarch.app;

import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.configuration.ConfigurationCheck;
import dev.matriarch.app.generate.SampleConfiguration;
import dev.matriarch.app.generate.ServerConfiguration;
import dev.matriarch.app.generate.ThisHost;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.config.source.ConfigurationSource;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The top-level options that validate or generate a configuration without starting an agent. */
final class ConfigurationOptions {
  @Option(
      names = "--validate-config",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "FILE",
      description = {
        "Validate a configuration file or directory, and report all errors and warnings.",
        "Without FILE, the PATRONI_* environment variables are validated."
      })
  private Optional<Path> validated = Optional.empty();

  @Option(
      names = {"-p", "--print"},
      description =
          "With --validate-config: print the effective configuration, including environment"
              + " variables.")
  private boolean shows;

  @Option(
      names = {"-i", "--ignore-listen-port"},
      hidden = true,
      description = "Accepted for compatibility with Patroni; ports are never checked.")
  private boolean ignoresPorts;

  @Option(
      names = "--generate-sample-config",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "FILE",
      description =
          "Write a commented sample configuration for this host to FILE (default: standard"
              + " output).")
  private Optional<Path> sample = Optional.empty();

  @Option(
      names = "--generate-config",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "FILE",
      description =
          "Generate a configuration from a PostgreSQL server that is running on this host, and"
              + " write it to FILE (default: standard output).")
  private Optional<Path> ofServer = Optional.empty();

  @Option(
      names = "--dsn",
      paramLabel = "DSN",
      description = "With --generate-config: the libpq connection string for a superuser.")
  private String dsn = "";

  /** The exit status; empty if there is nothing to do. */
  Optional<Integer> run(CommandLine command) {
    if (validated.isPresent()) {
      var source = ConfigurationSource.of(named(validated.get()));
      return Optional.of(ConfigurationCheck.run(source, shows, command));
    }
    if (shows || ignoresPorts) {
      return Optional.empty(); // they belong to --validate-config
    }
    var host = ThisHost.detect();
    var secret = new Prompt(command.getErr());
    return sample
        .map(file -> generated(SampleConfiguration.text(host), file, command))
        .or(() ->
            ofServer.map(file ->
                generated(
                    ServerConfiguration.text(
                        host, dsn, System.getenv(), () -> secret.secret("Password: ")),
                    file,
                    command)));
  }

  private static int generated(String text, Path file, CommandLine command) {
    named(file)
        .ifPresentOrElse(
            it -> PrivateFiles.create(it, text), () -> command.getOut().append(text).flush());
    return CommandLine.ExitCode.OK;
  }

  /** Maps the empty path, which an option has when FILE is omitted, to an empty Optional. */
  private static Optional<Path> named(Path file) {
    return Optional.of(file).filter(it -> !it.toString().isEmpty());
  }
}
