package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.ProcessId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * A postmaster that is running in a data directory.
 *
 * <p>The lock file may be stale, and its PID reused. So the process must have a PostgreSQL name,
 * must not be a child of a postmaster, and must have this directory as its working directory. The
 * start time in the file is not compared: it is wall-clock time, so a clock change would hide a
 * running server.
 */
public record RunningPostmaster(ProcessId process, PidFile file) {
  /** The kernel names a process after the file that was run; some packages run a link to it. */
  private static final Set<String> PROGRAMS = Set.of("postgres", "postmaster");

  private static final String TITLE_OF_CHILDREN = "postgres: ";

  public static Optional<RunningPostmaster> find(Path dataDir) {
    return PidFile.read(dataDir)
        .filter(file -> !file.standalone())
        .flatMap(file ->
            ProcessId.of(file.pid())
                .filter(process -> isPostmasterOf(process, dataDir))
                .map(process -> new RunningPostmaster(process, file)));
  }

  /**
   * Whether all remaining server processes were killed but are stuck in the kernel, as on a hung
   * disk.
   */
  public static boolean isStuckInKernel(Path dataDir) {
    return !ServerProcesses.stuckInKernel(dataDir).isEmpty();
  }

  /**
   * Why the directory's files must not be changed: a postmaster, a single-user server or an
   * orphaned backend is using it, or may be.
   */
  public static Optional<String> in(Path dataDir) {
    return byLockFile(dataDir)
        .or(() ->
            ServerProcesses.orphans(dataDir).stream().findFirst().map(it -> runs(it, dataDir)))
        .or(() -> attached(dataDir));
  }

  /**
   * Why a start must not write its files: another server is running. Orphans of a killed server are
   * killed first.
   */
  public static Optional<String> beforeStart(Path dataDir) {
    return byLockFile(dataDir)
        .or(() -> attached(dataDir).flatMap(_ -> ServerProcesses.end(dataDir)));
  }

  /** Detects a server by its shared memory, whatever its processes are named. */
  static Optional<String> attached(Path dataDir) {
    return PidFile.read(dataDir)
        .flatMap(PidFile::sharedMemory)
        .filter(it -> it.isOf(dataDir))
        .map(it -> it.attached().orElse(0))
        .filter(it -> it > 0)
        .map(count ->
            "%d processes are attached to the shared memory of the server in %s (ipcs -m -p). Stop that PostgreSQL server first."
                .formatted(count, dataDir));
  }

  /**
   * As {@link #in}, but checks only the lock file; for callers that have already killed any
   * orphans.
   */
  public static Optional<String> byLockFile(Path dataDir) {
    var lockFile = PidFile.read(dataDir);
    if (lockFile.isEmpty() && Files.exists(dataDir.resolve(PidFile.NAME))) {
      return StaleLockFiles.doubt(dataDir);
    }
    return lockFile
        .flatMap(file -> ProcessId.of(file.pid()))
        .filter(process -> isServer(process, dataDir))
        .map(process -> runs(process, dataDir));
  }

  private static String runs(ProcessId process, Path dataDir) {
    return "PostgreSQL is running in %s as process %d".formatted(dataDir, process.pid());
  }

  static boolean isServer(ProcessId process, Path dataDir) {
    return hasServerName(process.pid()) && process.worksIn(dataDir);
  }

  /** Whether the process has the name of a PostgreSQL server process. */
  static boolean hasServerName(int pid) {
    return ProcessId.nameOf(pid).filter(PROGRAMS::contains).isPresent();
  }

  private static boolean isPostmasterOf(ProcessId process, Path dataDir) {
    return isServer(process, dataDir)
        && process.commandLine().filter(line -> !line.startsWith(TITLE_OF_CHILDREN)).isPresent()
        && process.alive();
  }
}
