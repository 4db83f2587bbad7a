package dev.matriarch.app.cli.pause;

import picocli.CommandLine.Command;

/** {@code pause}: no fail-over, and no start or stop of PostgreSQL, until {@code resume}. */
@Command(
    name = "pause",
    description =
        "Pause the cluster: disable automatic failover, and stop managing PostgreSQL until"
            + " 'resume'.",
    mixinStandardHelpOptions = true)
public final class PauseCommand extends PauseOrResumeCommand {
  public PauseCommand() {
    super(true);
  }
}
