package dev.matriarch.protocol.backup;

import dev.matriarch.protocol.status.text.ProgressText;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a member stops waiting for the repository, and is cloned. Times are from a monotonic
 * clock.
 *
 * @param began when the member turned to the repository
 * @param window the beginning of the current measurement
 * @param last when the amount last grew
 * @param rate bytes per second in the previous measurement
 */
public record RepositorySpeed(Duration began, Sample window, Sample last, Optional<Long> rate) {
  /** How long the repository may deliver nothing. */
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  /** A clone starts from nothing, so a long restore is given up less readily. */
  private static final int ELAPSED_PER_PATIENCE = 10;

  private static final Duration PATIENCE_MAX = Duration.ofMinutes(5);

  /** The speed of a clone is unknown, but this is a slow one. */
  private static final long CLONE_BYTES_PER_SECOND = 10 << 20;

  /** The bytes that were transferred by a time. */
  public record Sample(long bytes, Duration at) {}

  /** For a step that starts {@code now}. */
  public static RepositorySpeed of(Duration began, Duration now) {
    var first = new Sample(0, now);
    return new RepositorySpeed(began, first, first, Optional.empty());
  }

  public RepositorySpeed after(long bytes, Duration now) {
    var newest = bytes > last.bytes() ? new Sample(bytes, now) : last;
    var measured = now.minus(window.at());
    if (measured.compareTo(patience()) < 0) {
      return new RepositorySpeed(began, window, newest, rate);
    }
    var speed = (newest.bytes() - window.bytes()) / measured.toSeconds();
    return new RepositorySpeed(began, new Sample(newest.bytes(), now), newest, Optional.of(speed));
  }

  public Duration idleFor(Duration now) {
    return now.minus(last.at());
  }

  public Optional<String> hang(Duration now) {
    return idleFor(now).compareTo(patience()) < 0
        ? Optional.empty()
        : Optional.of("there was no progress for %d s".formatted(idleFor(now).toSeconds()));
  }

  /**
   * A {@link #hang}, or a speed at which the rest takes longer than a whole clone.
   *
   * @param cloneBytes the size of the data
   */
  public Optional<String> delay(long remainingBytes, long cloneBytes, Duration now) {
    var cloneSeconds = Math.max(PATIENCE.toSeconds(), cloneBytes / CLONE_BYTES_PER_SECOND);
    return hang(now)
        .or(() ->
            rate.filter(it -> remainingBytes / Math.max(1, it) > cloneSeconds)
                .map(it ->
                    "at %s per second, the remaining %s would take longer than a clone"
                        .formatted(ProgressText.size(it), ProgressText.size(remainingBytes))));
  }

  private Duration patience() {
    var earned = last.at().minus(began).dividedBy(ELAPSED_PER_PATIENCE).toSeconds();
    return Duration.ofSeconds(Math.clamp(earned, PATIENCE.toSeconds(), PATIENCE_MAX.toSeconds()));
  }
}
