package dev.matriarch.simulator.basis;

import java.time.Duration;

/**
 * The monotonic clock of a host, with its own rate and offset.
 *
 * @param rate its seconds per true second
 * @param offsetUs its reading at true time 0
 */
public record HostClock(double rate, long offsetUs) {
  public Duration at(long trueUs) {
    return Duration.ofNanos((long) ((offsetUs + trueUs * rate) * 1000));
  }

  /** How long, in true microseconds, until this clock shows {@code time}. */
  public long untilUs(Duration time, long trueUs) {
    return (long) Math.ceil((time.toNanos() / 1000.0 - offsetUs) / rate) - trueUs;
  }

  /** The clock after a reboot, which resets it to {@code showsUs}. */
  public HostClock rebooted(long trueUs, long showsUs) {
    return new HostClock(rate, showsUs - (long) (trueUs * rate));
  }

  /** This clock without its drift from {@code trueUs} on. It does not go back. */
  public HostClock exactFrom(long trueUs) {
    return new HostClock(1, (long) Math.ceil(offsetUs + trueUs * rate) - trueUs);
  }
}
