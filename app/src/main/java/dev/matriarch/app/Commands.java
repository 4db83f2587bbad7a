package dev.matriarch.app;

import dev.matriarch.app.agent.RunCommand;
import dev.matriarch.app.cli.EventsCommand;
import dev.matriarch.app.cli.ExplainCommand;
import dev.matriarch.app.cli.FlushCommand;
import dev.matriarch.app.cli.HistoryCommand;
import dev.matriarch.app.cli.LeaveEtcdCommand;
import dev.matriarch.app.cli.ListCommand;
import dev.matriarch.app.cli.QueryCommand;
import dev.matriarch.app.cli.RecoverMajorityCommand;
import dev.matriarch.app.cli.ReinitCommand;
import dev.matriarch.app.cli.ReloadCommand;
import dev.matriarch.app.cli.RemoveClusterCommand;
import dev.matriarch.app.cli.RestartAgentCommand;
import dev.matriarch.app.cli.RestartCommand;
import dev.matriarch.app.cli.SlotsCommand;
import dev.matriarch.app.cli.TopologyCommand;
import dev.matriarch.app.cli.VersionCommand;
import dev.matriarch.app.cli.data.AcceptDataCommand;
import dev.matriarch.app.cli.data.BackupCommand;
import dev.matriarch.app.cli.data.RestoreCommand;
import dev.matriarch.app.cli.data.UpgradeCommand;
import dev.matriarch.app.cli.dsn.DsnCommand;
import dev.matriarch.app.cli.member.MemberCommand;
import dev.matriarch.app.cli.password.PasswordCommand;
import dev.matriarch.app.cli.pause.MaintenanceCommand;
import dev.matriarch.app.cli.pause.PauseCommand;
import dev.matriarch.app.cli.pause.ResumeCommand;
import dev.matriarch.app.cli.pause.StartClusterCommand;
import dev.matriarch.app.cli.pause.StopClusterCommand;
import dev.matriarch.app.cli.settings.EditConfigCommand;
import dev.matriarch.app.cli.settings.ShowConfigCommand;
import dev.matriarch.app.cli.standby.DemoteClusterCommand;
import dev.matriarch.app.cli.standby.PromoteClusterCommand;
import dev.matriarch.app.cli.switchover.FailoverCommand;
import dev.matriarch.app.cli.switchover.SwitchoverCommand;
import dev.matriarch.app.cli.top.TopCommand;
import dev.matriarch.app.cli.transport.ApplyTlsCommand;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.container.ContainerConfigCommand;
import dev.matriarch.app.demo.DemoCheckCommand;
import dev.matriarch.app.demo.DemoScreenCommand;
import dev.matriarch.app.doctor.AcknowledgeCommand;
import dev.matriarch.app.doctor.DoctorCommand;
import dev.matriarch.app.setup.certificate.CertificateCommand;
import dev.matriarch.app.setup.cluster.PrintConfigCommand;
import dev.matriarch.app.setup.handback.HandBackCommand;
import dev.matriarch.app.setup.init.InitCommand;
import dev.matriarch.app.setup.install.InstallCommand;
import dev.matriarch.app.simulate.SimulateCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/** All commands, grouped by task as {@code --help} lists them. */
final class Commands {
  private record Entry(Class<?> type, String summary) {}

  private record Group(String task, List<Entry> entries) {}

  private static final List<Group> GROUPS =
      List.of(
          group(
              "Monitor",
              new Entry(ListCommand.class, "List the members"),
              new Entry(TopCommand.class, "Monitor and control the cluster interactively"),
              new Entry(DoctorCommand.class, "Check a cluster or a host for problems"),
              new Entry(AcknowledgeCommand.class, "Accept a warning of doctor, with a reason"),
              new Entry(EventsCommand.class, "Show failovers, conditions and requests, in order"),
              new Entry(ExplainCommand.class, "Explain the role of each member"),
              new Entry(HistoryCommand.class, "Show past failovers and switchovers"),
              new Entry(TopologyCommand.class, "Show the replication topology"),
              new Entry(SlotsCommand.class, "Show the replication slots"),
              new Entry(VersionCommand.class, "Show the versions of the agents and servers")),
          group(
              "Set up",
              new Entry(InitCommand.class, "Write the files of a new cluster"),
              new Entry(InstallCommand.class, "Install a member's files on this host"),
              new Entry(MemberCommand.class, "Add, replace, move or remove a member"),
              new Entry(RunCommand.class, "Run the agent in the foreground")),
          group(
              "Connect clients",
              new Entry(DsnCommand.class, "Print a connection string"),
              new Entry(
                  PrintConfigCommand.class, "Print the configuration of HAProxy or Prometheus"),
              new Entry(QueryCommand.class, "Run SQL on a member")),
          group(
              "Configure",
              new Entry(ShowConfigCommand.class, "Show the dynamic configuration"),
              new Entry(EditConfigCommand.class, "Change the dynamic configuration"),
              new Entry(ReloadCommand.class, "Reload the agents' configuration files"),
              new Entry(PasswordCommand.class, "Rotate or show passwords"),
              new Entry(CertificateCommand.class, "Add, list, renew or revoke certificates"),
              new Entry(ApplyTlsCommand.class, "Turn TLS between the agents on or off")),
          group(
              "Maintain",
              new Entry(SwitchoverCommand.class, "Change the leader without data loss"),
              new Entry(RestartCommand.class, "Restart PostgreSQL"),
              new Entry(RestartAgentCommand.class, "Restart agents; PostgreSQL keeps running"),
              new Entry(FlushCommand.class, "Cancel a scheduled switchover or restart"),
              new Entry(MaintenanceCommand.class, "Turn maintenance mode on or off for one member"),
              new Entry(PauseCommand.class, "Disable automatic failover"),
              new Entry(ResumeCommand.class, "Enable automatic failover again"),
              new Entry(StopClusterCommand.class, "Stop PostgreSQL on all members"),
              new Entry(StartClusterCommand.class, "Start a stopped cluster"),
              new Entry(UpgradeCommand.class, "Upgrade to a later major version of PostgreSQL")),
          group(
              "Back up and recover",
              new Entry(BackupCommand.class, "Take, list or test backups"),
              new Entry(RestoreCommand.class, "Restore the cluster to a point in time"),
              new Entry(ReinitCommand.class, "Replace a replica's data with a new clone"),
              new Entry(FailoverCommand.class, "Force a promotion; commits may be lost"),
              new Entry(AcceptDataCommand.class, "Replace the cluster's data with one member's"),
              new Entry(
                  RecoverMajorityCommand.class, "Continue after the permanent loss of a majority")),
          group(
              "Migrate",
              new Entry(PromoteClusterCommand.class, "Promote a standby cluster"),
              new Entry(DemoteClusterCommand.class, "Turn the cluster into a standby cluster"),
              new Entry(LeaveEtcdCommand.class, "Switch from etcd to the built-in election"),
              new Entry(HandBackCommand.class, "Return a member's data to plain PostgreSQL")),
          group(
              "Other",
              new Entry(HelpCommand.class, "Show the options and examples of a command"),
              new Entry(PrepareCommand.class, "Build the cache that speeds up the agent's start"),
              new Entry(
                  SimulateCommand.class, "Test the agent's decisions with simulated faults")));

  private static final List<Class<?>> UNLISTED =
      List.of(ContainerConfigCommand.class, DemoScreenCommand.class, DemoCheckCommand.class);

  private Commands() {}

  private static Group group(String task, Entry... entries) {
    return new Group(task, List.of(entries));
  }

  static List<Class<?>> all(Dialect dialect) {
    var all = new ArrayList<Class<?>>();
    GROUPS.forEach(group -> group.entries().forEach(it -> all.add(it.type())));
    all.addAll(UNLISTED);
    if (dialect.isPatroni()) {
      all.add(RemoveClusterCommand.class);
    }
    return all;
  }

  /** One line for each command, below the heading of its task. */
  static String overview() {
    var text = new StringBuilder();
    for (var group : GROUPS) {
      text.append("%n%s:%n".formatted(group.task()));
      for (var entry : group.entries()) {
        var name = entry.type().getAnnotation(Command.class).name();
        text.append("  %-18s%s%n".formatted(name, entry.summary()));
      }
    }
    return text.toString();
  }
}
