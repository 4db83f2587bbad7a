package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Optional;

/**
 * {@code POST /restore}. A member without a restore responds with an empty object.
 *
 * @param psql shell commands with which root opens the restored databases, while they wait
 * @param startedAt in epoch seconds
 * @param missedTarget the replay has found no record after the target; known while the data waits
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
    Optional<List<String>> psql,
    Optional<Long> startedAt,
    Optional<Boolean> missedTarget) {
  public boolean exists() {
    return !step.isEmpty();
  }

  public boolean isDone() {
    return step.equals("done");
  }

  /** Whether the copy is complete and not confirmed. After a restart it is opened again. */
  public boolean hasFinishedCopy() {
    return (step.equals("ready") && !running)
        || (step.equals("recovering") && lastCommit.isPresent());
  }

  public boolean awaitsConfirmation() {
    return exists() && !isDone() && !step.equals("failed");
  }
}
