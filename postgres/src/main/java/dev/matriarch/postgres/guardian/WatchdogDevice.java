package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.os.PosixCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Sets the timeout of a watchdog device, which the driver retains for the next open (Linux,
 * Documentation/watchdog/watchdog-api.rst).
 *
 * @param standIn whether the path is a file or pipe for testing, which has no timeout
 */
record WatchdogDevice(Path path, boolean standIn) {
  // _IOWR('W', 6, int) and _IOR('W', 7, int) of <linux/watchdog.h>
  private static final long SET_TIMEOUT = 0xC0045706L;
  private static final long GET_TIMEOUT = 0x80045707L;
  private static final Duration BUSY_AT_MOST = Duration.ofSeconds(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** The outcome of setting the timeout. */
  sealed interface Setting {
    /** The timeout is as requested, or shorter. */
    record Set() implements Setting {}

    /** The driver does not support the timeout; {@code how} describes what it has instead. */
    record Unsupported(String how) implements Setting {}

    /** The device could not be opened. */
    record Unusable(String reason) implements Setting {}
  }

  /**
   * Opens the device, sets the timeout and closes it. The timer starts when the guardian opens the
   * device next, unless it is already running.
   */
  Setting prepare(Duration timeout) {
    var fd = open();
    if (fd < 0) {
      return new Setting.Unusable(
          fd == -PosixCalls.EBUSY
              ? "another process has opened %s (for systemd, set RuntimeWatchdogSec=off)"
                  .formatted(path)
              : "could not open %s, errno %d".formatted(path, -fd));
    }
    try {
      return standIn ? new Setting.Set() : set(fd, (int) timeout.toSeconds());
    } finally {
      PosixCalls.write(fd, "V");
      PosixCalls.close(fd);
    }
  }

  private static Setting set(int fd, int seconds) {
    var has = PosixCalls.ioctl(fd, SET_TIMEOUT, seconds);
    if (has < 0) {
      has = PosixCalls.ioctl(fd, GET_TIMEOUT, 0);
    }
    if (has <= 0) {
      return new Setting.Unsupported("does not report its timeout");
    }
    return has <= seconds
        ? new Setting.Set()
        : new Setting.Unsupported("has a timeout of %d s".formatted(has));
  }

  /**
   * Retries while the device is busy, since the guardian may only just have been told to close it.
   */
  private int open() {
    var until = System.nanoTime() + BUSY_AT_MOST.toNanos();
    var name = path.toString();
    while (true) {
      var fd = standIn ? PosixCalls.openForBoth(name) : PosixCalls.openForWriting(name);
      if (fd != -PosixCalls.EBUSY || System.nanoTime() >= until) {
        return fd;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
