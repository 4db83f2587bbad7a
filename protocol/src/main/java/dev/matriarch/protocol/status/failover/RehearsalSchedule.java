package dev.matriarch.protocol.status.failover;

import java.time.Duration;
import java.util.Optional;

/**
 * When a standby's agent rehearses a failover, and which {@link Rehearsal} it reports meanwhile.
 * Times are on the host's clock since boot. For one thread.
 */
public final class RehearsalSchedule {
  private static final Duration AFTER_PASS = Duration.ofSeconds(30);
  private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);

  /** One failure is not reported: PostgreSQL may have been reloading, or the host stalled. */
  private static final Duration CONFIRM_AFTER = Duration.ofSeconds(1);

  private static final Duration HANGS_AFTER = Duration.ofSeconds(30);
  private static final Duration RECENT_FOR = Duration.ofSeconds(90);

  private Duration due = Duration.ZERO;
  private Optional<Duration> runningSince = Optional.empty();
  private Rehearsal last = Rehearsal.PENDING;
  private Duration lastAt = Duration.ZERO;
  private boolean failedBefore;
  private Optional<String> realFenceFailure = Optional.empty();

  public boolean isDue(Duration now) {
    return runningSince.isEmpty() && now.compareTo(due) >= 0;
  }

  public void started(Duration now) {
    runningSince = Optional.of(now);
  }

  /** The result is ignored if the rehearsal was {@linkplain #repeatAt cancelled}. */
  public void finished(Rehearsal result, Duration now) {
    if (runningSince.isEmpty()) {
      return;
    }
    runningSince = Optional.empty();
    var failed = result.failure().isPresent();
    if (failed && !failedBefore) {
      due = now.plus(CONFIRM_AFTER);
    } else {
      due = now.plus(failed ? AFTER_FAILURE : AFTER_PASS);
      last = result;
      lastAt = now;
      realFenceFailure = Optional.empty();
    }
    failedBefore = failed;
  }

  /** The server or its configuration is changing: a running rehearsal no longer counts. */
  public void repeatAt(Duration time) {
    runningSince = Optional.empty();
    due = time;
  }

  /**
   * A real fence has ended. Its failure is reported until a fence or a rehearsal succeeds.
   *
   * @param failure empty: it succeeded
   */
  public void fenced(Optional<String> failure) {
    realFenceFailure = failure;
  }

  /** A failure does not expire; a pass does. */
  public Rehearsal status(Duration now) {
    var hangs =
        runningSince
            .filter(it -> now.minus(it).compareTo(HANGS_AFTER) >= 0)
            .map(_ ->
                "the rehearsal has not finished within %d s; a disk or PostgreSQL is not responding"
                    .formatted(HANGS_AFTER.toSeconds()));
    return new Rehearsal(
        last.recent() && now.minus(lastAt).compareTo(RECENT_FOR) < 0,
        realFenceFailure.or(() -> hangs).or(last::fenceFailure),
        hangs.or(last::promotionFailure),
        last.replicationFailure());
  }
}
