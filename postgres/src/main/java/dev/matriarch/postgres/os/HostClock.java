package dev.matriarch.postgres.os;

import java.time.Duration;

/**
 * The clock of leases: {@code CLOCK_BOOTTIME}, the time since the host's boot.
 *
 * <p>It never steps, and it counts while the host is suspended; {@link System#nanoTime} does not.
 * What the guardian reads is related to it by {@link
 * dev.matriarch.postgres.guardian.GuardianClock}.
 */
public final class HostClock {
  private HostClock() {}

  public static long bootNanos() {
    return PosixCalls.bootNanos();
  }

  /** Rounded down. */
  public static long bootMillis() {
    return bootNanos() / 1_000_000;
  }

  /** {@link #bootNanos} as a duration. */
  public static Duration now() {
    return Duration.ofNanos(bootNanos());
  }
}
