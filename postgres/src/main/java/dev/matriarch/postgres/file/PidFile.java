package dev.matriarch.postgres.file;

import dev.matriarch.postgres.os.SharedMemory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * PostgreSQL's lock file {@code postmaster.pid} (miscadmin.h, "lock file"). It is written line by
 * line while the server starts, so the later ones may be missing.
 *
 * @param standalone written by a single-user server, which has no postmaster
 * @param startedSeconds seconds since the epoch by the wall clock of that time
 */
public record PidFile(
    int pid,
    boolean standalone,
    Optional<Long> startedSeconds,
    Optional<Integer> port,
    Optional<String> socketDir,
    Optional<SharedMemory> sharedMemory,
    Status status) {
  public static final String NAME = "postmaster.pid";

  /** The postmaster's status line. */
  public enum Status {
    STARTING,
    STOPPING,
    /** Accepts connections. */
    READY,
    /** A standby that accepts no connections, because {@code hot_standby} is off. */
    STANDBY,
    /** Not written yet. */
    UNKNOWN
  }

  /** Empty if the file is missing or has no PID. */
  public static Optional<PidFile> read(Path dataDir) {
    try {
      return parse(Files.readString(dataDir.resolve(NAME), StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Whether the lock file is gone. A postmaster removes it after all its children have exited
   * (postmaster.c, PostmasterStateMachine), so no search for orphans is needed then. A killed
   * postmaster leaves the file.
   */
  public static boolean isGone(Path dataDir) {
    return Files.notExists(dataDir.resolve(NAME));
  }

  public static Optional<PidFile> parse(String text) {
    var lines = text.split("\n", -1);
    return number(lines, 0)
        .filter(pid -> pid != 0 && Math.abs(pid) <= Integer.MAX_VALUE)
        .map(pid ->
            new PidFile(
                (int) Math.abs(pid),
                pid < 0,
                number(lines, 2),
                number(lines, 3).map(Long::intValue),
                line(lines, 4),
                line(lines, 6).flatMap(SharedMemory::parse),
                status(line(lines, 7).orElse(""))));
  }

  private static Optional<String> line(String[] lines, int index) {
    return index < lines.length
        ? Optional.of(lines[index].strip()).filter(line -> !line.isEmpty())
        : Optional.empty();
  }

  private static Optional<Long> number(String[] lines, int index) {
    try {
      return line(lines, index).map(Long::parseLong);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static Status status(String word) {
    return switch (word) {
      case "starting" -> Status.STARTING;
      case "stopping" -> Status.STOPPING;
      case "ready" -> Status.READY;
      case "standby" -> Status.STANDBY;
      case String _ -> Status.UNKNOWN;
    };
  }
}
