package dev.matriarch.deploy.cli.switchover;

import dev.matriarch.deploy.cli.client.ClusterReport;
import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.Dialect;
import dev.matriarch.deploy.cli.client.Later;
import dev.matriarch.deploy.cli.client.OrderConnection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code switchover}: another member leads, and nothing is lost. */
@Command(
    name = "switchover",
    description = "Switch over to another member without data loss.",
    mixinStandardHelpOptions = true)
public final class SwitchoverCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new OrderConnection();
  @Mixin private final Later schedule = new Later();

  @Option(
      names = {"--leader", "--primary", "--master"},
      paramLabel = "MEMBER",
      description = "The current leader.")
  private Optional<String> leader = Optional.empty();

  @Option(
      names = "--candidate",
      paramLabel = "MEMBER",
      description = "The member to promote (default: the best candidate).")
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
    var dialect = Dialect.of(spec);
    var out = spec.commandLine().getOut();
    var given = dialect.isPatroni() ? Optional.<String>empty() : schedule.at();
    var question = "When should the switchover take place (e.g. %s ) ";
    Function<ClusterReport, Optional<String>> later =
        cluster -> dialect.isPatroni() ? schedule.asked(question, force, cluster, out) : given;
    try (var agents = TargetCluster.agents(connection, spec)) {
      new SwitchoverDialog(SwitchoverDialog.Action.SWITCHOVER, agents, dialect, out, force)
          .run(scopes, leader, candidate, later);
    }
    return 0;
  }
}
