package dev.matriarch.app;

import dev.matriarch.app.cli.EventsCommand;
import dev.matriarch.app.cli.ExplainCommand;
import dev.matriarch.app.cli.FlushCommand;
import dev.matriarch.app.cli.HistoryCommand;
import dev.matriarch.app.cli.LeaveStoreCommand;
import dev.matriarch.app.cli.ListCommand;
import dev.matriarch.app.cli.QueryCommand;
import dev.matriarch.app.cli.ReinitCommand;
import dev.matriarch.app.cli.ReloadCommand;
import dev.matriarch.app.cli.RemoveCommand;
import dev.matriarch.app.cli.RestartAgentCommand;
import dev.matriarch.app.cli.RestartCommand;
import dev.matriarch.app.cli.SlotsCommand;
import dev.matriarch.app.cli.TopologyCommand;
import dev.matriarch.app.cli.Version;
import dev.matriarch.app.cli.VersionCommand;
import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.app.cli.client.Connection;
import dev.matriarch.app.cli.client.Dialect;
import dev.matriarch.app.cli.data.AcceptDataCommand;
import dev.matriarch.app.cli.data.BackupCommand;
import dev.matriarch.app.cli.data.RestoreCommand;
import dev.matriarch.app.cli.data.UpgradeCommand;
import dev.matriarch.app.cli.member.MemberCommand;
import dev.matriarch.app.cli.password.PasswordCommand;
import dev.matriarch.app.cli.pause.MaintenanceCommand;
import dev.matriarch.app.cli.pause.PauseCommand;
import dev.matriarch.app.cli.pause.ResumeCommand;
import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.settings.EditConfigCommand;
import dev.matriarch.app.cli.settings.ShowConfigCommand;
import dev.matriarch.app.cli.sql.DsnCommand;
import dev.matriarch.app.cli.standby.DemoteClusterCommand;
import dev.matriarch.app.cli.standby.PromoteClusterCommand;
import dev.matriarch.app.cli.switchover.FailoverCommand;
import dev.matriarch.app.cli.switchover.SwitchoverCommand;
import dev.matriarch.app.cli.top.TopCommand;
import dev.matriarch.app.cli.transport.ApplyTlsCommand;
import dev.matriarch.app.container.ContainerConfigCommand;
import dev.matriarch.app.demo.DemoCheckCommand;
import dev.matriarch.app.demo.DemoScreenCommand;
import dev.matriarch.app.setup.CertificateCommand;
import dev.matriarch.app.setup.InitCommand;
import dev.matriarch.app.setup.InstallCommand;
import dev.matriarch.app.setup.PrintConfigCommand;
import dev.matriarch.app.simulate.SimulateCommand;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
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
    mixinStandardHelpOptions = true,
    versionProvider = Version.class)
public final class Matriarch implements Callable<Integer> {
  private static final List<Class<?>> COMMANDS =
      List.of(
          InitCommand.class,
          InstallCommand.class,
          CertificateCommand.class,
          RunCommand.class,
          ListCommand.class,
          TopologyCommand.class,
          TopCommand.class,
          HistoryCommand.class,
          EventsCommand.class,
          SlotsCommand.class,
          BackupCommand.class,
          SwitchoverCommand.class,
          FailoverCommand.class,
          RestartCommand.class,
          RestartAgentCommand.class,
          ApplyTlsCommand.class,
          PasswordCommand.class,
          ReinitCommand.class,
          MemberCommand.class,
          RemoveCommand.class,
          RestoreCommand.class,
          UpgradeCommand.class,
          AcceptDataCommand.class,
          LeaveStoreCommand.class,
          DemoteClusterCommand.class,
          PromoteClusterCommand.class,
          PauseCommand.class,
          ResumeCommand.class,
          MaintenanceCommand.class,
          ReloadCommand.class,
          ShowConfigCommand.class,
          EditConfigCommand.class,
          RecoverMajorityCommand.class,
          ExplainCommand.class,
          DoctorCommand.class,
          VersionCommand.class,
          DsnCommand.class,
          PrintConfigCommand.class,
          QueryCommand.class,
          FlushCommand.class,
          PrepareCommand.class,
          SimulateCommand.class,
          ContainerConfigCommand.class,
          DemoScreenCommand.class,
          DemoCheckCommand.class);

  @Mixin private final ConfigurationOptions configuration = new ConfigurationOptions();

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() {
    return configuration
        .run(spec.commandLine())
        .orElseGet(() -> {
          spec.commandLine().usage(spec.commandLine().getErr());
          return CommandLine.ExitCode.USAGE;
        });
  }

  /** The parser for all commands, with the documented exit statuses. Tests call it too. */
  public static CommandLine commandLine() {
    return commandLine(Dialect.MATRIARCH);
  }

  public static CommandLine commandLine(Dialect dialect) {
    return commandLine(dialect, COMMANDS);
  }

  private static CommandLine commandLine(Dialect dialect, List<Class<?>> commands) {
    var line = new CommandLine(new Matriarch()).setCommandName(dialect.program());
    for (var command : commands) {
      var removesCluster = dialect.isPatroni() && command == RemoveCommand.class;
      line.addSubcommand(removesCluster ? RemoveClusterCommand.class : command);
    }
    line.getCommandSpec().preprocessor(new FileArgument());
    // For "matriarch -c FILE list"; the commands take the same options behind their name.
    line.getCommandSpec()
        .addMixin(Connection.GLOBAL, CommandSpec.forAnnotatedObject(new Connection()));
    return line.setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(ChosenMembers.Role.class, ChosenMembers.Role::parse)
        .setParameterExceptionHandler(new UnknownCommand(line.getParameterExceptionHandler()))
        .setExecutionExceptionHandler((failure, command, parsed) -> {
          explain(failure, command.getErr());
          return CommandLine.ExitCode.SOFTWARE;
        });
  }

  /** Building a command's parser takes reflection, so only those that are named are built. */
  private static List<Class<?>> needed(List<String> words) {
    var named =
        COMMANDS.stream().filter(it -> isNamed(it.getAnnotation(Command.class), words)).toList();
    return named.isEmpty() || words.contains("--help") || words.contains("-h") ? COMMANDS : named;
  }

  private static boolean isNamed(Command command, List<String> words) {
    return words.contains(command.name()) || Stream.of(command.aliases()).anyMatch(words::contains);
  }

  private static void explain(Exception failure, PrintWriter err) {
    if (failure instanceof CliFailure) {
      err.println("Error: " + failure.getMessage());
    } else {
      err.println("Error: unexpected " + failure);
      failure.printStackTrace(err);
    }
  }

  public static void main(String[] args) {
    var dialect = Dialect.named(System.getProperty("matriarch.program", ""));
    System.exit(commandLine(dialect, needed(List.of(args))).execute(args));
  }
}
