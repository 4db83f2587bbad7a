package dev.matriarch.deploy.cli.switchover;

import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code failover}: a certain member leads, also one that is not synchronous, also without a
 * leader.
 */
@Command(
    name = "failover",
    description =
        "Fail over to a specific member. If the cluster has no leader, commits may be lost.",
    mixinStandardHelpOptions = true)
public final class FailoverCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();

  @Option(names = "--candidate", paramLabel = "MEMBER", description = "The member to promote.")
  private Optional<String> candidate = Optional.empty();

  @Option(names = "--force", description = "Do not ask for confirmation.")
  private boolean force;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() {
    var out = spec.commandLine().getOut();
    try (var agents = TargetCluster.agents(connection, spec)) {
      new SwitchoverDialog(SwitchoverDialog.Action.FAILOVER, agents, Dialect.of(spec), out, force)
          .run(scopes, Optional.empty(), candidate, _ -> Optional.empty());
    }
    return 0;
  }
}
