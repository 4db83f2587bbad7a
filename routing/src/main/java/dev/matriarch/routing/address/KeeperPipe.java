package dev.matriarch.routing.address;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.postgres.os.PosixCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** The pipe to {@code libexec/address-keeper} for one address. No method blocks. */
public final class KeeperPipe implements AutoCloseable {
  private static final Duration REPEAT_AFTER = Duration.ofSeconds(1);
  private static final int EACCES = 13;

  private final String address;
  private final Path path;

  /** Negative while it is not open: minus the {@code errno}. */
  @GuardedBy("this")
  private int fd = -PosixCalls.EPIPE;

  @GuardedBy("this")
  private String delivered = "";

  @GuardedBy("this")
  private Duration deliveredAt = Duration.ZERO;

  @GuardedBy("this")
  private boolean closed;

  public KeeperPipe(Path directory, String address) {
    this.address = address;
    path = directory.resolve(address);
  }

  /** Where the shipped unit creates the pipes. */
  public static Path directory() {
    return Path.of(System.getProperty("matriarch.address.directory", "/run/matriarch-address"));
  }

  String address() {
    return address;
  }

  /** An unchanged line is repeated only once a second, for a keeper that has restarted. */
  synchronized void tell(String line, Duration now) {
    if (!line.equals(delivered) || now.minus(deliveredAt).compareTo(REPEAT_AFTER) >= 0) {
      delivered = write(line) ? line : "";
      deliveredAt = now;
    }
  }

  /** Writes an empty line, and returns why no keeper has the pipe open, with the remedy. */
  public synchronized Optional<String> probe() {
    if (write("") || fd >= 0) {
      return Optional.empty();
    }
    return Optional.of(
        fd == -EACCES
            ? "Make the agent's user the owner of %s. Run: systemctl edit --full matriarch-address@"
                .formatted(path)
            : "Run `matriarch install` as root, or: systemctl enable --now matriarch-address@"
                + address);
  }

  /** Whether a keeper has yet to read something. */
  synchronized boolean hasBacklog() {
    return fd >= 0 && PosixCalls.unread(fd) > 0;
  }

  @GuardedBy("this")
  private boolean write(String line) {
    // The second attempt reaches a keeper that has restarted with a new pipe.
    for (var attempt = 0; attempt < 2 && !closed; attempt++) {
      if (fd < 0) {
        delivered = "";
        fd = PosixCalls.openForWriting(path.toString());
      }
      if (fd < 0) {
        return false;
      }
      // Shorter than PIPE_BUF, so it is written as a whole or not at all.
      var result = PosixCalls.write(fd, line + "\n");
      if (result > 0 || result == -PosixCalls.EAGAIN) {
        return result > 0;
      }
      disconnect();
    }
    return false;
  }

  @GuardedBy("this")
  private void disconnect() {
    if (fd >= 0) {
      PosixCalls.close(fd);
      fd = -PosixCalls.EPIPE;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    disconnect();
  }
}
