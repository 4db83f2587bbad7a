package dev.matriarch.deploy.cli.pause;

import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** What {@code pause} and {@code resume} have in common. */
abstract sealed class PauseOrder implements Callable<Integer> permits PauseCommand, ResumeCommand {
  private final boolean on;

  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();

  @Option(
      names = "--wait",
      description = "Wait until all reachable members have applied the change.")
  private boolean waits;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  PauseOrder(boolean on) {
    this.on = on;
  }

  @Override
  public Integer call() {
    try (var agents = TargetCluster.agents(connection, spec)) {
      new PauseSwitch(agents, Dialect.of(spec), spec.commandLine().getOut(), on)
          .turn(scopes, waits);
    }
    return 0;
  }
}
