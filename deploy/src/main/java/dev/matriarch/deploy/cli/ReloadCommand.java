package dev.matriarch.deploy.cli;

import dev.matriarch.deploy.cli.client.AgentClient;
import dev.matriarch.deploy.cli.client.ClusterReport;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.cli.restart.ChosenMembers;
import dev.matriarch.deploy.cli.table.MemberListing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code reload}: agents read their files again. */
@Command(
    name = "reload",
    description = "Reload the configuration files of the agents.",
    mixinStandardHelpOptions = true)
public final class ReloadCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();

  @Option(
      names = {"-r", "--role"},
      paramLabel = "ROLE",
      description = "Only members with this role: ${COMPLETION-CANDIDATES}.")
  private ChosenMembers.Role role = ChosenMembers.Role.ANY;

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  @Parameters(
      arity = "0..*",
      paramLabel = "MEMBER",
      description = "Only these members (default: all), optionally after the cluster name.")
  private List<String> names = new ArrayList<>();

  @Override
  public Integer call() {
    var out = spec.commandLine().getOut();
    try (var agents = TargetCluster.agents(connection, spec)) {
      var cluster = agents.cluster();
      MemberListing.print(cluster, Dialect.of(spec), out);
      if (Dialect.of(spec).isPatroni()) {
        reloadAsPatroni(agents, cluster);
        return 0;
      }
      var chosen = ChosenMembers.agents(cluster, names, role);
      if (chosen.isEmpty()) {
        out.println("Nothing to reload: no member has that role");
        return 0;
      }
      if (!force) {
        EachMember.confirm("reload", chosen, out);
      }
      var done = EachMember.order("reload", chosen, it -> reload(agents, it), spec.commandLine());
      if (!done.isEmpty()) {
        out.println(
            "See the agents' logs for the applied changes and for any configuration errors.");
      }
      EachMember.requireAll("reloaded", chosen, done);
    }
    return 0;
  }

  private void reloadAsPatroni(AgentClient agents, ClusterReport cluster) {
    var command = spec.commandLine();
    var chosen = ChosenMembers.asPatroni(cluster, names, role, _ -> true, command.getErr());
    if (!force) {
      EachMember.confirm("reload", chosen, command.getOut());
    }
    var seconds = agents.config().map(it -> it.path("loop_wait").asInt(10)).orElse(10);
    EachMember.order(
        "reload",
        chosen,
        it -> reload(agents, it),
        (member, _) ->
            "Reload request received for member %s and will be processed within %d seconds"
                .formatted(member.name(), seconds),
        command);
  }

  private static AgentClient.Reply reload(AgentClient agents, ClusterReport.Member member) {
    return agents.post(Optional.of(member.agent()), "/reload", Map.of());
  }
}
