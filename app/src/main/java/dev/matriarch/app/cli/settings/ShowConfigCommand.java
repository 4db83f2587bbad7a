package dev.matriarch.app.cli.settings;

import dev.matriarch.app.client.ClusterCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.ResultOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code show-config}: prints the dynamic configuration. */
@Command(name = "show-config", description = "Show the dynamic configuration.")
public final class ShowConfigCommand extends ClusterCommand {

  @Mixin private final ResultOption result = new ResultOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Override
  public Integer call() {
    try (var agents = agents()) {
      var settings = TargetCluster.settings(agents, clusterName.scopes());
      if (result.isJson()) {
        result.print(settings);
      } else {
        out().print(SettingsText.write(settings));
      }
      out().flush();
    }
    return 0;
  }
}
