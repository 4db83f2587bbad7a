package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels the shell commands that PostgreSQL runs for the WAL archive. The server waits for each of
 * them without a time limit.
 *
 * <p>A standby shuts down if a signal terminates its {@code restore_command} or {@code
 * recovery_end_command}, or if their exit status is above 125. So these two begin with traps, which
 * turn both into an ordinary failure. A command without them is never canceled.
 *
 * <p>The traps are only for standbys, which ask again or stream. A recovery to a target would take
 * an ordinary failure for the end of the WAL.
 */
public final class ArchiveCommands {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveCommands.class);

  /** The exit status tells the two commands apart in the process list. */
  private static final String RESTORE_TRAP = "trap 'exit 1' USR1; ";

  private static final String END_TRAP = "trap 'exit 2' USR1; ";

  private static final String STATUS_TRAP = "trap 'exit $(($?>0))' EXIT; ";

  private static final Duration STOP_PATIENCE = Duration.ofSeconds(5);

  private static final Pattern ARCHIVER = Pattern.compile("postgres: (.*: )?archiver\\b");
  private static final Pattern CHECKPOINTER = Pattern.compile("postgres: (.*: )?checkpointer\\b");

  private ArchiveCommands() {}

  /** The value of {@code restore_command} for a standby. */
  public static String cancelableRestore(String command) {
    return trapped(RESTORE_TRAP, command);
  }

  /** The value of {@code recovery_end_command} for a standby. */
  public static String cancelableEnd(String command) {
    return trapped(END_TRAP, command);
  }

  /** For a recovery that ends with the archive. A standby's backup has the standby's command. */
  public static String withFatalStatus(String restoreCommand) {
    return restoreCommand.replace(STATUS_TRAP, "");
  }

  private static String trapped(String trap, String command) {
    var traps = trap + STATUS_TRAP;
    return command.isBlank() || command.startsWith(traps) ? command : traps + command;
  }

  /**
   * Makes a {@code restore_command} that has run for {@code patience} report a missing file. The
   * standby then reads {@code pg_wal} or streams.
   *
   * @return whether there was such a command
   */
  public static boolean cancelRestore(ProcessId startup, Duration patience) {
    return cancelTrapped(startup, RESTORE_TRAP, patience);
  }

  /** Cancels a {@code recovery_end_command} that has run for {@code patience}. */
  public static void cancelEnd(ProcessId startup, Duration patience) {
    if (cancelTrapped(startup, END_TRAP, patience)) {
      LOG.warn("canceled recovery_end_command after {} s", patience.toSeconds());
    }
  }

  private static boolean cancelTrapped(ProcessId startup, String trap, Duration patience) {
    var shells =
        running(startup, patience)
            .filter(it -> it.commandLine().filter(line -> line.contains("\0" + trap)).isPresent())
            // A shell that has only just started has not set its trap yet.
            .filter(it -> it.catches(PosixCalls.SIGUSR1))
            .toList();
    for (var shell : shells) {
      shell.signal(PosixCalls.SIGUSR1);
      // The shell runs the trap when its foreground command has ended.
      kill(ServerProcesses.children(shell));
    }
    return !shells.isEmpty();
  }

  /**
   * Cancels an {@code archive_cleanup_command} that has run for {@code patience}. It blocks the
   * checkpointer, and so every checkpoint and every clean shutdown.
   */
  public static void cancelCleanup(ProcessId postmaster, Duration patience) {
    // The checkpointer is older than all sessions, so none of them is inspected.
    cancel(titled(postmaster, CHECKPOINTER).limit(1), "archive_cleanup_command", patience);
  }

  /**
   * Cancels what a shutdown is stuck on. The archiver keeps going as long as the shutdown
   * checkpoint takes, and after that as long as its commands finish in time. A segment that was not
   * archived keeps its {@code .ready} file, and is archived after the next start.
   */
  static void cancelAtShutdown(Path dataDir, ProcessId postmaster) {
    cancelCleanup(postmaster, STOP_PATIENCE);
    if (ControlFile.read(dataDir)
        .map(ControlData::state)
        .filter(
            it -> it == ControlData.State.IN_PRODUCTION || it == ControlData.State.SHUTTING_DOWN)
        .isEmpty()) {
      cancel(titled(postmaster, ARCHIVER), "archive_command", STOP_PATIENCE);
    }
  }

  /** Cancels what keeps the checkpointer and the archiver from responding to other processes. */
  public static void cancelAtBarrier(ProcessId postmaster) {
    cancelCleanup(postmaster, Duration.ZERO);
    cancel(titled(postmaster, ARCHIVER), "archive_command", Duration.ZERO);
  }

  /** Makes the archiver look for files to archive. Otherwise it does so once a minute. */
  public static void wakeArchiver(Path dataDir) {
    signalArchiver(dataDir, PosixCalls.SIGUSR1);
  }

  /** During a shutdown: lets the archiver finish its current file, and begin no other. */
  public static void stopArchiver(Path dataDir) {
    signalArchiver(dataDir, PosixCalls.SIGTERM);
  }

  private static void signalArchiver(Path dataDir, int signal) {
    RunningPostmaster.find(dataDir).stream()
        .flatMap(it -> titled(it.process(), ARCHIVER))
        .forEach(it -> it.signal(signal));
  }

  private static Stream<ProcessId> titled(ProcessId postmaster, Pattern title) {
    return ServerProcesses.eachChild(postmaster)
        .filter(it -> it.commandLine().filter(t -> title.matcher(t).lookingAt()).isPresent());
  }

  private static void cancel(Stream<ProcessId> parents, String name, Duration patience) {
    var commands = parents.flatMap(it -> running(it, patience)).toList();
    if (!commands.isEmpty()) {
      LOG.warn("canceled {}, which had not finished. Check the WAL archive.", name);
      kill(commands);
    }
  }

  private static Stream<ProcessId> running(ProcessId parent, Duration atLeast) {
    return ServerProcesses.children(parent).stream().filter(it -> it.age().compareTo(atLeast) >= 0);
  }

  /** With all descendants: none of them may write a file that the server reads later. */
  private static void kill(List<ProcessId> processes) {
    for (var process : processes) {
      process.signal(PosixCalls.SIGSTOP);
      kill(ServerProcesses.children(process));
      process.signal(PosixCalls.SIGKILL);
    }
  }
}
