package dev.matriarch.protocol.lifecycle.state.commit;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * What the commit attempts have shown.
 *
 * @param failingFor for how long attempts have not succeeded
 * @param untriedFor from the last success until the first of those attempts
 * @param wasHealthy whether a success preceded them
 * @param refused the last attempt was rejected for a reason unrelated to commits
 * @param flushed the end of the flushed WAL at the last success
 * @param writtenAt when WAL was last seen to reach the disk
 */
@RecordBuilder
public record CommitHealth(
    Duration failingFor,
    Duration untriedFor,
    boolean wasHealthy,
    boolean refused,
    Optional<CommitAnswer.Failed> trouble,
    Optional<Lsn> flushed,
    Duration writtenAt)
    implements CommitHealthBuilder.With {
  public static final CommitHealth UNKNOWN =
      new CommitHealth(
          Duration.ZERO,
          Duration.ZERO,
          false,
          false,
          Optional.empty(),
          Optional.empty(),
          Duration.ZERO);

  /** An attempt that takes less time is not reported. */
  public static final Duration SHORT = Duration.ofMillis(500);

  public boolean isCalm() {
    return trouble.isEmpty() && failingFor.compareTo(SHORT) < 0;
  }

  /** The time since the last success, once an attempt has taken long enough to mean something. */
  public Duration notCommittedFor() {
    return failingFor.compareTo(SHORT) < 0 ? failingFor : failingFor.plus(untriedFor);
  }

  public CommitHealth after(Duration elapsed, boolean trying) {
    var failing = trying || (trouble.isPresent() && !refused);
    return with()
        .failingFor(failing ? failingFor.plus(elapsed) : failingFor)
        .untriedFor(!failing && wasHealthy ? untriedFor.plus(elapsed) : untriedFor)
        .build();
  }

  /** Commits of other sessions have reached the disk. */
  public CommitHealth progressed(Lsn end) {
    return well(refused, end, writtenAt);
  }

  /**
   * Takes in the answer to an attempt.
   *
   * @param failedBefore {@link #failingFor} when the attempt began
   */
  public CommitHealth answered(CommitAnswer answer, Duration failedBefore, Duration now) {
    return switch (answer) {
      case CommitAnswer.Written(var end) -> well(false, end, now);
      case CommitAnswer.Idle(var end) -> well(false, end, writtenAt);
      case CommitAnswer.NotServing _ -> UNKNOWN;
      case CommitAnswer.Refused _ ->
          new CommitHealth(
              failedBefore,
              trouble.isPresent() ? untriedFor : Duration.ZERO,
              false,
              true,
              trouble,
              flushed,
              writtenAt);
      case CommitAnswer.Failed failed -> with().refused(false).trouble(Optional.of(failed)).build();
    };
  }

  private static CommitHealth well(boolean refused, Lsn end, Duration writtenAt) {
    return new CommitHealth(
        Duration.ZERO, Duration.ZERO, true, refused, Optional.empty(), Optional.of(end), writtenAt);
  }
}
