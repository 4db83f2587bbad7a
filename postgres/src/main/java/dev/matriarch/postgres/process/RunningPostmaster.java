package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.ProcessId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A postmaster that runs in a data directory.
 *
 * <p>Its lock file may be a left-over whose number another process has by now. So the process must
 * be called as servers are, must not be one of a server's children, and must work in this very
 * directory. The start time in the file is not compared: it is by the wall clock, and would make a
 * running server unknown after the clock was set.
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
   * Whether all that is left of the server of a directory was killed, and does not go away because
   * the kernel holds it, as while its disk hangs: it runs no instruction any more.
   */
  public static boolean isHeld(Path dataDir) {
    return !ServerProcesses.held(dataDir).isEmpty();
  }

  /**
   * Why a directory must be left alone by whoever changes its files: a server works in it, be it a
   * postmaster, one in single-user mode or what is left of a killed one, or that cannot be
   * excluded.
   */
  public static Optional<String> in(Path dataDir) {
    return byLockFile(dataDir)
        .or(() ->
            ServerProcesses.orphans(dataDir).stream().findFirst().map(it -> runs(it, dataDir)))
        .or(() -> attached(dataDir));
  }

  /**
   * Why the files with which a server starts must not be written: another one runs. What is left of
   * one that was killed is ended first.
   */
  public static Optional<String> beforeStart(Path dataDir) {
    return byLockFile(dataDir)
        .or(() -> attached(dataDir).flatMap(_ -> ServerProcesses.end(dataDir)));
  }

  /** Says so of a server that is not called as servers are, too. */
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

  /** As {@link #in}, for whoever has just ended what may be left of a killed server. */
  public static Optional<String> byLockFile(Path dataDir) {
    var lockFile = PidFile.read(dataDir);
    if (lockFile.isEmpty() && Files.exists(dataDir.resolve(PidFile.NAME))) {
      return Optional.of(
          "could not parse %s. Remove it if PostgreSQL is not running in that directory."
              .formatted(dataDir.resolve(PidFile.NAME)));
    }
    return lockFile
        .flatMap(file -> ProcessId.of(file.pid()))
        .filter(process -> isServer(process, dataDir))
        .map(process -> runs(process, dataDir));
  }

  private static String runs(ProcessId process, Path dataDir) {
    return "PostgreSQL is running in %s as process %d".formatted(dataDir, process.pid());
  }

  /**
   * The environment in which a server starts although the number in a left-over lock file now
   * belongs to another program. Removing the file would race with a server that starts; instead the
   * server is told that the number is of its own family, and it still checks the shared memory.
   */
  public static Map<String, String> ignoringStaleFile(Path dataDir) {
    return PidFile.read(dataDir)
        .map(PidFile::pid)
        .filter(pid -> ProcessId.of(pid).filter(process -> isServer(process, dataDir)).isEmpty())
        .map(pid -> Map.of("PG_GRANDPARENT_PID", Integer.toString(pid)))
        .orElse(Map.of());
  }

  private static boolean isServer(ProcessId process, Path dataDir) {
    return hasItsName(process.pid()) && process.worksIn(dataDir);
  }

  /** Whether it is called as servers and their children are. */
  static boolean hasItsName(int pid) {
    return ProcessId.nameOf(pid).filter(PROGRAMS::contains).isPresent();
  }

  private static boolean isPostmasterOf(ProcessId process, Path dataDir) {
    return isServer(process, dataDir)
        && process.commandLine().filter(line -> !line.startsWith(TITLE_OF_CHILDREN)).isPresent()
        && process.alive();
  }
}
