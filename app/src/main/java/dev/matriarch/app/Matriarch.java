package dev.matriarch.app;

import dev.matriarch.app.cli.ListCommand;
import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.Preloading;
import dev.matriarch.app.client.SafeOutput;
import dev.matriarch.app.version.BuildVersion;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The entry point of {@code matriarch}: the agent and the command line client.
 *
 * <p>Exit status: 0 on success, 1 on failure with {@code Error: …} on standard error, 2 on a usage
 * error.
 */
@Command(
    name = "matriarch",
    description = "PostgreSQL high availability with built-in leader election.",
    customSynopsis = "${COMMAND-NAME} [OPTIONS] COMMAND [ARGUMENTS]",
    optionListHeading = "%nOptions:%n",
    footer = "%nRun `${COMMAND-NAME} help COMMAND` for the details of a command.",
    mixinStandardHelpOptions = true,
    versionProvider = BuildVersion.class)
public final class Matriarch implements Callable<Integer> {

  private static final List<String> ABOUT_THE_PROGRAM =
      List.of("help", "--help", "-h", "--version", "-V");

  @Mixin private final ConfigurationOptions configuration = new ConfigurationOptions();

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    return configuration
        .run(spec.commandLine())
        .orElseGet(() -> {
          spec.commandLine().usage(SafeOutput.unfiltered(spec.commandLine().getErr()));
          return CommandLine.ExitCode.USAGE;
        });
  }

  /** The parser for all commands, with the documented exit statuses. Tests call it too. */
  public static CommandLine commandLine() {
    return commandLine(Dialect.MATRIARCH);
  }

  public static CommandLine commandLine(Dialect dialect) {
    return commandLine(dialect, Commands.all(dialect));
  }

  private static CommandLine commandLine(Dialect dialect, List<Class<?>> commands) {
    var line = new CommandLine(new Matriarch()).setCommandName(dialect.program());
    commands.forEach(line::addSubcommand);
    Optional.ofNullable(line.getSubcommands().get("member"))
        .ifPresent(it -> it.addSubcommand(ListCommand.class));
    HelpLayout.apply(line);
    line.getCommandSpec().preprocessor(new FileArgument());
    // For "matriarch -c FILE list"; the commands take the same options behind their name.
    line.getCommandSpec()
        .addMixin(Connection.GLOBAL, CommandSpec.forAnnotatedObject(new Connection()));
    return line.setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(ChosenMembers.Role.class, ChosenMembers.Role::parse)
        .setParameterExceptionHandler(new UnknownCommand(line.getParameterExceptionHandler()))
        .setExecutionStrategy(parsed ->
            Optional.ofNullable(CommandLine.executeHelpRequest(parsed))
                .orElseGet(
                    () -> SafeOutput.during(line, () -> new CommandLine.RunLast().execute(parsed))))
        .setExecutionExceptionHandler((failure, command, parsed) -> {
          explain(failure, new SafeOutput(command.getErr()));
          return CommandLine.ExitCode.SOFTWARE;
        });
  }

  /** Building a command's parser takes reflection, so only those that are named are built. */
  private static List<Class<?>> needed(Dialect dialect, List<String> words) {
    if (!words.isEmpty() && ABOUT_THE_PROGRAM.containsAll(words)) {
      return List.of(HelpCommand.class);
    }
    var all = Commands.all(dialect);
    var named =
        all.stream().filter(it -> words.contains(it.getAnnotation(Command.class).name())).toList();
    // The answer to an unknown name suggests others.
    return named.isEmpty() || named.equals(List.of(HelpCommand.class)) ? all : named;
  }

  private static void explain(Exception failure, PrintWriter err) {
    if (failure instanceof CliFailure) {
      err.println("Error: " + failure.getMessage());
    } else {
      err.println("Error: unexpected " + failure);
      failure.printStackTrace(err);
    }
  }

  static int execute(String... args) {
    var dialect = Dialect.named(System.getProperty("matriarch.program", ""));
    var commands = needed(dialect, List.of(args));
    if (commands.stream().allMatch(ClusterCommand.class::isAssignableFrom)) {
      Preloading.json();
    }
    return commandLine(dialect, commands).execute(args);
  }

  public static void main(String[] args) {
    System.exit(execute(args));
  }
}
