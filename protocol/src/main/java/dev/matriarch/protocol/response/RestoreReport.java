package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/**
 * {@code POST /restore}. A member without a restore responds with an empty object.
 *
 * @param psql shell commands with which root opens the restored databases, while they wait
 */
public record RestoreReport(
    String step,
    boolean running,
    String to,
    String backup,
    int timeline,
    String directory,
    int port,
    String user,
    Optional<String> activity,
    Optional<String> lastCommit,
    Optional<String> error,
    Optional<List<String>> subscriptions,
    Optional<String> damage,
    Optional<List<String>> psql) {
  public boolean exists() {
    return !step.isEmpty();
  }

  public boolean isDone() {
    return step.equals("done");
  }

  public boolean awaitsConfirmation() {
    return exists() && !isDone() && !step.equals("failed");
  }
}
