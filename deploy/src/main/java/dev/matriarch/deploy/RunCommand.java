package dev.matriarch.deploy;

import dev.matriarch.config.source.ConfigurationSource;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "run",
    description = "Run the agent of this node in the foreground.",
    mixinStandardHelpOptions = true)
final class RunCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = {
        "The configuration of this node: a file, or a directory with files *.yml.",
        "Without it the variables PATRONI_... say all."
      })
  private Optional<Path> file = Optional.empty();

  @Override
  public Integer call() {
    return Agent.run(ConfigurationSource.of(file), Launcher.of(file));
  }
}
