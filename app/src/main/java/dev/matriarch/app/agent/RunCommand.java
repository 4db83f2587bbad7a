package dev.matriarch.app.agent;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "run",
    description = "Run this member's agent in the foreground.",
    mixinStandardHelpOptions = true)
public final class RunCommand implements Callable<Integer> {
  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = {
        "The configuration file, or a directory of *.yml files.",
        "Without FILE, the configuration is read from the PATRONI_* environment variables."
      })
  private Optional<Path> file = Optional.empty();

  @Override
  public Integer call() {
    return Agent.run(file);
  }
}
