package dev.matriarch.app.cli.pause;

import picocli.CommandLine.Command;

/** {@code resume}: ends a pause, so that the agents manage PostgreSQL again. */
@Command(
    name = "resume",
    description =
        "Resume a paused cluster: enable automatic failover, and manage PostgreSQL again.",
    mixinStandardHelpOptions = true)
public final class ResumeCommand extends PauseOrResumeCommand {
  public ResumeCommand() {
    super(false);
  }
}
