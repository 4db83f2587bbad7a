package dev.matriarch.app;

import dev.matriarch.app.client.SafeOutput;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** {@code help}: as {@code --help} behind a command. */
@Command(
    name = "help",
    description = "Show the options and examples of a command, or list the commands.",
    mixinStandardHelpOptions = true)
final class HelpCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "COMMAND", description = "A command, and optionally its subcommand.")
  private List<String> names = new ArrayList<>();

  @Override
  public void run() {
    var command = spec.root().commandLine();
    for (var name : names) {
      var below = command.getSubcommands().get(name);
      if (below == null) {
        throw new UnmatchedArgumentException(command, List.of(name));
      }
      command = below;
    }
    command.usage(SafeOutput.unfiltered(spec.commandLine().getOut()));
  }
}
