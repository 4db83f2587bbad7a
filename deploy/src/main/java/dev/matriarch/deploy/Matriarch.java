package dev.matriarch.deploy;

import dev.matriarch.deploy.cli.BackupCommand;
import dev.matriarch.deploy.cli.ExplainCommand;
import dev.matriarch.deploy.cli.FlushCommand;
import dev.matriarch.deploy.cli.HistoryCommand;
import dev.matriarch.deploy.cli.LeaveStoreCommand;
import dev.matriarch.deploy.cli.ListCommand;
import dev.matriarch.deploy.cli.QueryCommand;
import dev.matriarch.deploy.cli.ReinitCommand;
import dev.matriarch.deploy.cli.ReloadCommand;
import dev.matriarch.deploy.cli.RemoveCommand;
import dev.matriarch.deploy.cli.RestartAgentCommand;
import dev.matriarch.deploy.cli.RestartCommand;
import dev.matriarch.deploy.cli.SlotsCommand;
import dev.matriarch.deploy.cli.TopologyCommand;
import dev.matriarch.deploy.cli.Version;
import dev.matriarch.deploy.cli.VersionCommand;
import dev.matriarch.deploy.cli.client.CliFailure;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.data.AcceptDataCommand;
import dev.matriarch.deploy.cli.data.RestoreCommand;
import dev.matriarch.deploy.cli.data.UpgradeCommand;
import dev.matriarch.deploy.cli.pause.MaintenanceCommand;
import dev.matriarch.deploy.cli.pause.PauseCommand;
import dev.matriarch.deploy.cli.pause.ResumeCommand;
import dev.matriarch.deploy.cli.restart.ChosenMembers;
import dev.matriarch.deploy.cli.settings.EditConfigCommand;
import dev.matriarch.deploy.cli.settings.ShowConfigCommand;
import dev.matriarch.deploy.cli.sql.DsnCommand;
import dev.matriarch.deploy.cli.standby.DemoteClusterCommand;
import dev.matriarch.deploy.cli.standby.PromoteClusterCommand;
import dev.matriarch.deploy.cli.switchover.FailoverCommand;
import dev.matriarch.deploy.cli.switchover.SwitchoverCommand;
import dev.matriarch.deploy.cli.top.TopCommand;
import dev.matriarch.deploy.cli.transport.ApplyTlsCommand;
import dev.matriarch.deploy.demo.DemoCheckCommand;
import dev.matriarch.deploy.demo.DemoScreenCommand;
import dev.matriarch.deploy.setup.CertificateCommand;
import dev.matriarch.deploy.setup.InitCommand;
import dev.matriarch.deploy.setup.InstallCommand;
import dev.matriarch.deploy.simulate.SimulateCommand;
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
 * The program {@code matriarch}: the agent and the commands of its operator.
 *
 * <p>Exit status: 0 done, 1 failed with {@code Error: …} on standard error, 2 used wrongly.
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
          SlotsCommand.class,
          BackupCommand.class,
          SwitchoverCommand.class,
          FailoverCommand.class,
          RestartCommand.class,
          RestartAgentCommand.class,
          ApplyTlsCommand.class,
          ReinitCommand.class,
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
          QueryCommand.class,
          FlushCommand.class,
          PrepareCommand.class,
          SimulateCommand.class,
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

  /** The parser with the exit status that operators' scripts know; also what tests run. */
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
