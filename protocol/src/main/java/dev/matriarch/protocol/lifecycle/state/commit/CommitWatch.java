package dev.matriarch.protocol.lifecycle.state.commit;

import java.time.Duration;
import java.util.Optional;

/**
 * The leader's commit attempts, one at a time, and their results.
 *
 * @param countedAt when the time without a commit was last counted
 */
public record CommitWatch(Attempt attempt, Load load, CommitHealth health, Duration countedAt) {
  public static final CommitWatch NONE =
      new CommitWatch(
          new Attempt(0, false, Duration.ZERO, Duration.ZERO, Duration.ZERO),
          new Load(false, Optional.of(Duration.ZERO)),
          CommitHealth.UNKNOWN,
          Duration.ZERO);

  /**
   * The last attempt.
   *
   * @param failedBefore {@link CommitHealth#failingFor} when it began
   */
  public record Attempt(
      long number, boolean running, Duration beganAt, Duration nextAt, Duration failedBefore) {}

  /**
   * Whether a slow attempt waits for a CPU.
   *
   * @param nextCheckAt empty while a check is in progress
   */
  public record Load(boolean waitsForCpu, Optional<Duration> nextCheckAt) {}

  public CommitWatch with(Attempt next) {
    return new CommitWatch(next, load, health, countedAt);
  }

  public CommitWatch with(Load next) {
    return new CommitWatch(attempt, next, health, countedAt);
  }

  public CommitWatch with(CommitHealth next) {
    return new CommitWatch(attempt, load, next, countedAt);
  }

  /** The attempt has ended, or its answer is to be ignored. */
  public CommitWatch idle() {
    return with(
        new Attempt(
            attempt.number(), false, attempt.beganAt(), attempt.nextAt(), attempt.failedBefore()));
  }
}
