package dev.matriarch.app.cli;

import dev.matriarch.app.cli.restart.ChosenMembers;
import dev.matriarch.app.cli.restart.MemberNames;
import dev.matriarch.app.cli.restart.RoleOption;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code reload}: makes agents reload their configuration files. */
@Command(name = "reload", description = "Reload the configuration files of the agents.")
public final class ReloadCommand extends ChangeCommand {

  @Mixin private final RoleOption role = new RoleOption();
  @Mixin private final Consent consent = new Consent();
  @Mixin private final MemberNames names = new MemberNames();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var cluster = agents.cluster();
      MemberListing.print(cluster, dialect(), out());
      if (dialect().isPatroni()) {
        reloadAsPatroni(agents, cluster);
        return 0;
      }
      var chosen = ChosenMembers.agents(cluster, names.get(), role.get());
      if (chosen.isEmpty()) {
        out().println("Nothing to reload: no member has that role");
        return 0;
      }
      consent.requireFor("reload", chosen, out());
      var done = EachMember.request("reload", chosen, it -> reload(agents, it), spec.commandLine());
      if (!done.isEmpty()) {
        out()
            .println(
                "See the agents' logs for the applied changes and for any configuration errors.");
      }
      EachMember.requireAll("reloaded", chosen, done);
    }
    return 0;
  }

  private void reloadAsPatroni(AgentClient agents, ClusterReport cluster) {

    var chosen = ChosenMembers.asPatroni(cluster, names.get(), role.get(), _ -> true, err());
    consent.requireFor("reload", chosen, out());
    var seconds = agents.config().map(it -> it.path("loop_wait").asInt(10)).orElse(10);
    EachMember.request(
        "reload",
        chosen,
        it -> reload(agents, it),
        (member, _) ->
            "Reload request received for member %s and will be processed within %d seconds"
                .formatted(member.name(), seconds),
        spec.commandLine());
  }

  private static AgentClient.Reply reload(AgentClient agents, ClusterReport.Member member) {
    return agents.post(member, "/reload", Map.of());
  }
}
