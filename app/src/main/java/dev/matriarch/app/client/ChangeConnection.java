package dev.matriarch.app.client;

import java.util.Optional;
import picocli.CommandLine.Option;

/** The connection options plus {@code --reason}, for commands that change the cluster. */
public final class ChangeConnection extends Connection {
  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "The reason for the request, which is written to the agents' logs.")
  private Optional<String> reason = Optional.empty();

  @Override
  public Optional<String> reason() {
    return reason;
  }
}
