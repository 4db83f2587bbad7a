package dev.matriarch.app;

import dev.matriarch.app.cli.client.CliFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** The launcher does this itself, before there is a Java that could; here it is only listed. */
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
