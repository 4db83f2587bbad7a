package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Detects without a session that replay has reached the end of {@code pg_wal}: the startup process
 * then sleeps with no segment open. During a pause or a delay it keeps its segment open, unless it
 * has read ahead to the last record of that segment.
 */
public final class IdleReplay {
  private static final Duration ASLEEP_FOR = Duration.ofMillis(10);
  private static final Pattern SEGMENT = Pattern.compile(".*/[0-9A-F]{24}");

  private IdleReplay() {}

  /** For a server without a source of WAL. A positive answer takes 10 ms. */
  public static boolean isReached(ProcessId postmaster) {
    var startup = ServerProcesses.startup(postmaster);
    var sleep = startup.flatMap(ProcessId::sleep);
    if (sleep.isEmpty()
        || mayHaveSegmentOpen(startup.get())
        || !ServerProcesses.children(startup.get()).isEmpty()) {
      return false;
    }
    LockSupport.parkNanos(ASLEEP_FOR.toNanos());
    return sleep.equals(startup.get().sleep());
  }

  /** The name of the segment that is being replayed; empty between two, or if it is unknown. */
  public static Optional<String> segment(ProcessId postmaster) {
    var startup = ServerProcesses.startup(postmaster);
    try {
      return startup.isPresent() ? openSegment(startup.get()) : Optional.empty();
    } catch (IOException | DirectoryIteratorException e) {
      return Optional.empty();
    }
  }

  private static boolean mayHaveSegmentOpen(ProcessId process) {
    try {
      return openSegment(process).isPresent();
    } catch (IOException | DirectoryIteratorException e) {
      return true;
    }
  }

  private static Optional<String> openSegment(ProcessId process) throws IOException {
    try (var open = Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/fd"))) {
      for (var descriptor : open) {
        var file = Files.readSymbolicLink(descriptor);
        if (SEGMENT.matcher(file.toString()).matches()) {
          return Optional.of(String.valueOf(file.getFileName()));
        }
      }
      return Optional.empty();
    }
  }
}
