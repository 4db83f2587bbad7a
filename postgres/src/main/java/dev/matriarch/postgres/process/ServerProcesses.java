package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The processes of a server besides the postmaster. A backend that is busy with a query outlives a
 * killed postmaster, and keeps its client, so they are ended with it.
 */
public final class ServerProcesses {
  private static final Pattern LOGGER = Pattern.compile("postgres: (.*: )?logger[ \\x00]*");

  /**
   * The optional activity is from walreceiver.c. It excludes the sessions of a role with this name.
   */
  private static final Pattern WAL_RECEIVER =
      Pattern.compile(
          "postgres: (.*: )?walreceiver *(idle|(streaming|restarting at) [0-9A-F]+/[0-9A-F]+)?["
              + " \\x00]*");

  private static final Pattern WAL_SENDER =
      Pattern.compile("postgres: (.*: )?walsender\\b.*", Pattern.DOTALL);

  /** The activity that may follow is from xlogrecovery.c, with the name of a file. */
  private static final Pattern STARTUP =
      Pattern.compile(
          "postgres: (.*: )?startup *((recovering|waiting for) [0-9A-F]{24})?[ \\x00]*");

  private static final Pattern SLOT_SYNC =
      Pattern.compile("postgres: (.*: )?slotsync worker[ \\x00]*");

  private static final Pattern SUMMARIZER =
      Pattern.compile("postgres: (.*: )?walsummarizer[ \\x00]*");

  /** The processes that a shutdown ends last, after all sessions have exited. */
  private static final Pattern LAST =
      Pattern.compile(
          "postgres: (.*: )?(checkpointer|archiver|walsender|stats collector|logger)\\b.*",
          Pattern.DOTALL);

  private static final Duration END_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration DETACH_TIMEOUT = Duration.ofSeconds(2);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * The time before a killed process counts as stuck. A normal exit or a slow disk also keeps it in
   * the kernel briefly.
   */
  private static final Duration STUCK_AFTER = Duration.ofMillis(300);

  private ServerProcesses() {}

  /**
   * Kills a postmaster, or another program, and its children. It is suspended first, so that it
   * neither forks new children nor reaps old ones, whose PIDs could then be reused.
   */
  public static void killAll(ProcessId postmaster) {
    if (!postmaster.signal(PosixCalls.SIGSTOP)) {
      return;
    }
    for (var process : all()) {
      if (process.parentPid().filter(parent -> parent == postmaster.pid()).isPresent()) {
        process.signal(PosixCalls.SIGKILL);
      }
    }
    postmaster.signal(PosixCalls.SIGKILL);
  }

  /** The postmaster's children that receive write-ahead log. */
  public static List<ProcessId> walReceivers(ProcessId postmaster) {
    return children(postmaster).stream()
        .filter(process -> isTitled(process, WAL_RECEIVER))
        .toList();
  }

  /** Whether one of the postmaster's children sends write-ahead log. */
  static boolean isSending(ProcessId postmaster) {
    return eachChild(postmaster).anyMatch(process -> isTitled(process, WAL_SENDER));
  }

  /** The postmaster's child that replays write-ahead log. */
  public static Optional<ProcessId> startup(ProcessId postmaster) {
    return eachChild(postmaster).filter(process -> isTitled(process, STARTUP)).findFirst();
  }

  /**
   * Wakes the startup process from its wait for WAL; any signal does that (xlogrecovery.c,
   * WaitForWALToBecomeAvailable). A busy one is left alone: it would reload its configuration for
   * each signal, and on a slow host do little else.
   */
  public static void wakeReplay(ProcessId postmaster) {
    startup(postmaster)
        .filter(it -> it.sleep().isPresent())
        .ifPresent(it -> it.signal(PosixCalls.SIGHUP));
  }

  /**
   * Signals the processes that a promotion waits for. The worker that synchronizes logical slots is
   * ended: in some versions it keeps waiting for a primary that no longer answers. The WAL
   * summarizer is woken: it sleeps for up to 30 s (walsummarizer.c, summarizer_wait_for_wal).
   */
  public static void releasePromotion(ProcessId postmaster) {
    for (var child : children(postmaster)) {
      var title = child.commandLine().orElse("");
      if (SLOT_SYNC.matcher(title).matches()) {
        child.signal(PosixCalls.SIGTERM);
      } else if (SUMMARIZER.matcher(title).matches()) {
        child.signal(PosixCalls.SIGUSR1);
      }
    }
  }

  /** The postmaster's children that any shutdown but a smart one ends first, by SIGTERM. */
  static List<ProcessId> endingFirst(ProcessId postmaster) {
    return children(postmaster).stream()
        .filter(process ->
            process.commandLine().filter(line -> !LAST.matcher(line).matches()).isPresent())
        .toList();
  }

  /**
   * Terminates the processes that only reject new connections, once no others are left. The
   * postmaster waits for each of them, so clients that keep reconnecting could delay its exit
   * indefinitely. A process without a title has no session yet (postmaster.c, BackendInitialize),
   * and exits at once on SIGTERM.
   */
  static void terminateRejectingBackends(ProcessId postmaster) {
    // The stream is lazy, so only the first of many exiting backends is inspected.
    if (eachChild(postmaster).noneMatch(ServerProcesses::hasTitle)) {
      eachChild(postmaster)
          .filter(it -> !hasTitle(it) && hasClients(it))
          .forEach(it -> it.signal(PosixCalls.SIGTERM));
    }
  }

  public static List<ProcessId> children(ProcessId parent) {
    return eachChild(parent).toList();
  }

  /** Inspects each child only when the stream reaches it; there may be thousands. */
  static Stream<ProcessId> eachChild(ProcessId parent) {
    return childPids(parent).stream().flatMap(child -> ProcessId.childOf(parent, child).stream());
  }

  static List<Integer> childPids(ProcessId parent) {
    var pid = Integer.toString(parent.pid());
    try {
      var listed = Files.readString(Path.of("/proc", pid, "task", pid, "children")).strip();
      return listed.isEmpty()
          ? List.of()
          : Stream.of(listed.split(" ", -1)).map(Integer::valueOf).toList();
    } catch (IOException e) {
      // A kernel without this list.
      return all().stream()
          .map(ProcessId::pid)
          .filter(child -> ProcessId.childOf(parent, child).isPresent())
          .toList();
    }
  }

  /**
   * The server processes in this directory whose postmaster is gone. The logger is excluded: it has
   * no client, and exits by itself after writing the last messages.
   */
  public static List<ProcessId> orphans(Path dataDir) {
    return RunningPostmaster.find(dataDir).isPresent() || hasNoAttachedProcess(dataDir)
        ? List.of()
        : workingIn(dataDir);
  }

  /**
   * Whether no process is attached to the shared memory named in the lock file. This avoids
   * scanning all processes, which takes up to 60 ms on a busy host, several times in the restart of
   * a crashed primary.
   */
  private static boolean hasNoAttachedProcess(Path dataDir) {
    return PidFile.read(dataDir)
        .flatMap(PidFile::sharedMemory)
        .filter(it -> it.attached().equals(OptionalLong.of(0)))
        .isPresent();
  }

  /** Whether a server may be running in a directory whose lock file may be unreadable. */
  public static boolean mayRunIn(Path dataDir) {
    return !Files.isDirectory(dataDir)
        || servers().anyMatch(it -> it.worksIn(dataDir) || it.mayWorkUnseenIn(dataDir));
  }

  /** The server processes in this directory, except the postmaster and the logger. */
  public static List<ProcessId> workingIn(Path dataDir) {
    return servers()
        .filter(ServerProcesses::hasTitle)
        .filter(process -> process.worksIn(dataDir))
        .toList();
  }

  /**
   * The remaining server processes, including the postmaster, if all were killed and are stuck in
   * the kernel ({@link ProcessId#isStuckInKernel}). Empty if none remain, or if any could still
   * run.
   */
  static List<ProcessId> stuckInKernel(Path dataDir) {
    var postmaster = RunningPostmaster.find(dataDir).map(RunningPostmaster::process);
    // Only a server that was killed leaves its lock file; without one there is no need to search.
    if (postmaster.filter(it -> !it.isStuckInKernel()).isPresent()
        || PidFile.read(dataDir).isEmpty()
        || (postmaster.isEmpty() && hasNoAttachedProcess(dataDir))) {
      return List.of();
    }
    // A killed postmaster forks no more children, so this list is complete.
    var left =
        Stream.concat(
            postmaster.stream(),
            servers().filter(ServerProcesses::hasClients).filter(it -> it.worksIn(dataDir)));
    // After a crash the failover waits for this answer, and the first of many exiting backends
    // gives it.
    var stuck = new ArrayList<ProcessId>();
    return left.distinct().allMatch(it -> it.isStuckInKernel() && stuck.add(it))
        ? stuck
        : List.of();
  }

  /**
   * Kills the orphans of a directory and waits until they are gone.
   *
   * @return how many there were
   * @throws IllegalStateException if one does not go away, as when its disk hangs
   */
  public static int killOrphans(Path dataDir) {
    var orphans = orphans(dataDir);
    orphans.forEach(orphan -> orphan.signal(PosixCalls.SIGKILL));
    var left = awaitEnd(orphans, END_TIMEOUT);
    if (left.isEmpty()) {
      return orphans.size();
    }
    throw new IllegalStateException(
        "could not kill process %d of a server that has exited. Check for hung disk I/O."
            .formatted(left.getFirst().pid()));
  }

  /**
   * Waits for killed processes to exit. Returns early if all remaining ones are stuck in the
   * kernel.
   *
   * @return the processes that remain
   */
  public static List<ProcessId> awaitEnd(List<ProcessId> killed, Duration timeout) {
    var began = System.nanoTime();
    var left = killed;
    while (true) {
      left = left.stream().filter(ProcessId::alive).toList();
      var waited = System.nanoTime() - began;
      if (left.isEmpty()
          || waited >= timeout.toNanos()
          || (waited >= STUCK_AFTER.toNanos()
              && left.stream().allMatch(ProcessId::isStuckInKernel))) {
        return left;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  /** As {@link #killOrphans}, but returns the failure, or empty if no process is left. */
  public static Optional<String> end(Path dataDir) {
    try {
      killOrphans(dataDir);
      // A process that is exiting has no title, and is attached until its memory is released.
      var deadline = System.nanoTime() + DETACH_TIMEOUT.toNanos();
      while (true) {
        var attached = RunningPostmaster.attached(dataDir);
        if (attached.isEmpty()
            || System.nanoTime() - deadline > 0
            || Thread.currentThread().isInterrupted()) {
          return attached;
        }
        LockSupport.parkNanos(POLL_NANOS);
      }
    } catch (IllegalStateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static boolean hasClients(ProcessId process) {
    return process.commandLine().filter(line -> !LOGGER.matcher(line).matches()).isPresent();
  }

  private static boolean isTitled(ProcessId process, Pattern title) {
    return process.commandLine().filter(title.asMatchPredicate()).isPresent();
  }

  /** Whether this is a child process that has set its title, other than the logger. */
  static boolean hasTitle(ProcessId process) {
    return process.commandLine().filter(ServerProcesses::isChildTitle).isPresent();
  }

  private static boolean isChildTitle(String commandLine) {
    return commandLine.startsWith("postgres: ") && !LOGGER.matcher(commandLine).matches();
  }

  public static List<ProcessId> all() {
    return pids(_ -> true).toList();
  }

  /**
   * Filters by name first, which reads one file per process. A host may have thousands, and clients
   * may be waiting.
   */
  private static Stream<ProcessId> servers() {
    return pids(RunningPostmaster::hasServerName);
  }

  /** Inspects each process only when the stream reaches it. */
  private static Stream<ProcessId> pids(IntPredicate wanted) {
    try (var entries = Files.list(Path.of("/proc"))) {
      var pids =
          entries
              .map(entry -> String.valueOf(entry.getFileName()))
              .filter(name -> name.chars().allMatch(Character::isDigit))
              .map(Integer::valueOf)
              .toList();
      return pids.stream().filter(wanted::test).flatMap(pid -> ProcessId.of(pid).stream());
    } catch (IOException | UncheckedIOException e) {
      throw new IllegalStateException(
          "could not list the processes in /proc: " + e.getMessage(), e);
    }
  }
}
