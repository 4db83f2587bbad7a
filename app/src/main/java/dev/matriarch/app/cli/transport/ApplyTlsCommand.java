package dev.matriarch.app.cli.transport;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.doctor.MemberAgents;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code apply-tls}: turns TLS between the agents on or off in a running cluster. */
@Command(
    name = "apply-tls",
    description = {
      "Turn TLS between the agents on or off, according to cluster.tls in their configuration"
          + " files.",
      "Checks the files, pauses the cluster, restarts one agent at a time, and resumes it."
          + " PostgreSQL keeps running, and there is no failover."
    })
public final class ApplyTlsCommand extends ChangeCommand {

  @Mixin private final Consent consent = new Consent();

  @Override
  public Integer call() {
    try (var client = agents()) {
      var agents = MemberAgents.find(client);
      var plan = TlsPlan.of(agents, agents.reports());
      var state = plan.on() ? "on" : "off";
      if (plan.restarts().isEmpty()) {
        out().println("TLS between the agents is already %s".formatted(state));
      } else {
        plan.requireAllowedBy(
            DynamicSettingsReader.read(TargetCluster.settings(client, List.of()))
                .settings()
                .security());
        var question =
            "Are you sure you want to turn TLS %s and restart the agents of %s?"
                .formatted(state, plan.names());
        consent.require(question, "Aborting apply-tls", out());
        new TlsRollout(agents, out()).run(plan);
        out().println("Success: TLS between the agents is " + state);
      }
      if (agents.cluster().pause()) {
        out().println("The cluster was paused before, and stays paused. Run `matriarch resume`.");
      }
    }
    return 0;
  }
}
