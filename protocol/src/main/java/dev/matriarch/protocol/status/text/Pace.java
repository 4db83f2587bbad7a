package dev.matriarch.protocol.status.text;

import java.time.Duration;
import java.util.Optional;

/**
 * Estimates the remaining time of a long job from its speed in the last minute or two. Amounts are
 * in any one unit, and times are from a monotonic clock.
 *
 * @param base the speed is measured from here
 * @param next becomes the base when it is old enough
 */
public record Pace(Sample base, Sample next, long done) {
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final Duration MEASURED_MIN = Duration.ofSeconds(2);

  /** The amount that was done at a time. */
  public record Sample(long done, Duration at) {}

  public static Pace startingAt(long done, Duration now) {
    var first = new Sample(done, now);
    return new Pace(first, first, done);
  }

  /** A smaller amount than before means that the job has started again. */
  public Pace after(long amount, Duration now) {
    if (amount < done) {
      return startingAt(amount, now);
    }
    return amount > done && now.minus(next.at()).compareTo(WINDOW) >= 0
        ? new Pace(next, new Sample(amount, now), amount)
        : new Pace(base, next, amount);
  }

  /** Empty until a speed is known, and once all is done. It grows while the job is stalled. */
  public Optional<Duration> remaining(long total, Duration now) {
    var measured = now.minus(base.at());
    if (done >= total || done == base.done() || measured.compareTo(MEASURED_MIN) < 0) {
      return Optional.empty();
    }
    var secondsPerUnit = measured.toMillis() / 1000.0 / (done - base.done());
    return Optional.of(Duration.ofSeconds((long) Math.ceil(secondsPerUnit * (total - done))));
  }
}
