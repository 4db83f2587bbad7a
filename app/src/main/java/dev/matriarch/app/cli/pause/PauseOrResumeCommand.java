package dev.matriarch.app.cli.pause;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.ClusterName;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What {@code pause} and {@code resume} have in common. */
abstract sealed class PauseOrResumeCommand extends ChangeCommand
    permits PauseCommand, ResumeCommand {
  private final boolean on;

  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = "--wait",
      description = "Wait until all reachable members have applied the change.")
  private boolean waits;

  PauseOrResumeCommand(boolean on) {
    this.on = on;
  }

  @Override
  public Integer call() {
    try (var agents = agents()) {
      new PauseSwitch(agents, dialect(), out(), on).turn(clusterName.scopes(), waits);
    }
    return 0;
  }
}
