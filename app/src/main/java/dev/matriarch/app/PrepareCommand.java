package dev.matriarch.app;

import dev.matriarch.app.client.CliFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Lists {@code prepare} in the help. The launcher script implements it before Java starts. */
@Command(
    name = "prepare",
    description = "Build a cache that halves the agent's startup time; see prepare --help.")
final class PrepareCommand implements Callable<Integer> {
  @Override
  public Integer call() {
    throw new CliFailure(
        "this command is implemented by the launcher script. Run bin/matriarch prepare.");
  }
}
