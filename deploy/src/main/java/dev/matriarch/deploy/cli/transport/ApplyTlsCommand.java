package dev.matriarch.deploy.cli.transport;

import dev.matriarch.deploy.cli.client.CliFailure;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.Prompt;
import dev.matriarch.deploy.cli.client.TargetCluster;
import dev.matriarch.deploy.doctor.MemberAgents;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code apply-tls}: turns TLS between the agents on or off in a running cluster. */
@Command(
    name = "apply-tls",
    description = {
      "Turn TLS between the agents on or off, according to cluster.tls in their configuration"
          + " files.",
      "Checks the files, pauses the cluster, restarts one agent at a time, and resumes it."
          + " PostgreSQL keeps running, and there is no failover."
    },
    mixinStandardHelpOptions = true)
public final class ApplyTlsCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  @Override
  public Integer call() {
    var out = spec.commandLine().getOut();
    try (var client = TargetCluster.agents(connection, spec)) {
      var agents = MemberAgents.find(client);
      var plan = TlsPlan.of(agents, agents.reports());
      var state = plan.on() ? "on" : "off";
      if (plan.restarts().isEmpty()) {
        out.println("TLS between the agents is already %s".formatted(state));
      } else {
        var question =
            "Are you sure you want to turn TLS %s and restart the agents of %s?"
                .formatted(state, plan.names());
        if (!force && !new Prompt(out).confirm(question)) {
          throw new CliFailure("Aborting apply-tls");
        }
        new TlsRollout(agents, out).run(plan);
        out.println("Success: TLS between the agents is " + state);
      }
      if (agents.cluster().paused()) {
        out.println("The cluster was paused before, and stays paused. Run `matriarch resume`.");
      }
    }
    return 0;
  }
}
