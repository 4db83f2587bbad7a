package dev.matriarch.deploy.cli.settings;

import dev.matriarch.deploy.cli.client.Connection;
import dev.matriarch.deploy.cli.client.TargetCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code show-config}: the settings that are equal for all members. */
@Command(
    name = "show-config",
    description = "Show the dynamic configuration.",
    mixinStandardHelpOptions = true)
public final class ShowConfigCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final Connection connection = new Connection();

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster name; the command fails if it does not match.")
  private List<String> scopes = new ArrayList<>();

  @Override
  public Integer call() {
    try (var agents = TargetCluster.agents(connection, spec)) {
      var out = spec.commandLine().getOut();
      out.print(SettingsText.write(TargetCluster.settings(agents, scopes)));
      out.flush();
    }
    return 0;
  }
}
