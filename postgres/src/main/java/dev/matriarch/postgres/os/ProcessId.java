package dev.matriarch.postgres.os;

import dev.matriarch.protocol.postgres.Observation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * Identifies a process by its PID and start time, because PIDs are reused.
 *
 * @param startTicks field 22 of {@code /proc/PID/stat} (proc(5)): clock ticks from boot to start
 */
public record ProcessId(int pid, long startTicks) {
  // Fields 3, 4, 9 and 22, counted from the state, which follows the name in parentheses.
  private static final int STATE = 0;
  private static final int PARENT = 1;
  private static final int FLAGS = 6;
  private static final int START = 19;

  /** PF_EXITING (Linux, include/linux/sched.h): it is past its last instruction. */
  private static final long EXITING = 0x4;

  /** SIGKILL in a mask of signals. */
  private static final long KILL = 1L << (PosixCalls.SIGKILL - 1);

  private static final String SWITCHES = "voluntary_ctxt_switches:";

  private record Stat(char state, int parent, long flags, long startTicks) {
    /** A zombie only occupies its PID. */
    boolean runs() {
      return state != 'Z' && state != 'X';
    }
  }

  public static ProcessId of(Observation.Postmaster postmaster) {
    return new ProcessId(postmaster.pid(), postmaster.startTicks());
  }

  /** The running process that has this pid now. */
  public static Optional<ProcessId> of(int pid) {
    return stat(pid).filter(Stat::runs).map(stat -> new ProcessId(pid, stat.startTicks));
  }

  /** The running process that has this pid now, if it is a child of that one. */
  public static Optional<ProcessId> childOf(ProcessId parent, int pid) {
    return stat(pid)
        .filter(stat -> stat.runs() && stat.parent == parent.pid)
        .map(stat -> new ProcessId(pid, stat.startTicks));
  }

  public boolean alive() {
    return of(pid).filter(this::equals).isPresent();
  }

  /** Whether it is using a CPU or waiting for one, as opposed to sleeping or being stopped. */
  public boolean isRunnable() {
    return isInState("R");
  }

  /** Whether it waits for a disk, or was stopped by a signal or a debugger. */
  public boolean isBlocked() {
    return isInState("DTt");
  }

  /** Whether a signal has stopped it; a debugger does not count. */
  public boolean isSuspended() {
    return isInState("T");
  }

  private boolean isInState(String states) {
    return stat(pid)
        .filter(stat -> stat.startTicks == startTicks && states.indexOf(stat.state) >= 0)
        .isPresent();
  }

  /** Empty when this process does not run. */
  public Optional<Integer> parentPid() {
    return stat(pid).filter(stat -> stat.runs() && stat.startTicks == startTicks).map(Stat::parent);
  }

  /**
   * Sends a signal.
   *
   * @return false if the process has exited or belongs to another user
   */
  public boolean signal(int signal) {
    return alive() && PosixCalls.kill(pid, signal) >= 0;
  }

  /**
   * Identifies the process's current sleep by its count of {@code voluntary_ctxt_switches}
   * (proc(5)); empty if it is not sleeping.
   *
   * <p>An unblocked signal wakes the process before kill(2) returns, so any sleep seen afterward is
   * a new one.
   */
  public Optional<Long> sleep() {
    return stat(pid)
        .filter(stat -> stat.state == 'S' && stat.startTicks == startTicks)
        .flatMap(_ -> read("status"))
        .flatMap(text -> text.lines().filter(line -> line.startsWith(SWITCHES)).findFirst())
        .map(line -> Long.parseLong(line.substring(SWITCHES.length()).strip()));
  }

  /**
   * Whether the process was killed but is stuck in the kernel, as on a hung disk: it is in
   * uninterruptible sleep, with SIGKILL pending or delivered. It never runs user code again,
   * because SIGKILL cannot be blocked and is handled first. The order of the two checks matters:
   * the sleep must be seen after the kill.
   */
  public boolean isStuckInKernel() {
    return isKilled()
        && stat(pid).filter(stat -> stat.startTicks == startTicks && stat.state == 'D').isPresent();
  }

  /** Checks only the main thread, because PostgreSQL's processes have no others. */
  private boolean isKilled() {
    return stat(pid).filter(stat -> (stat.flags & EXITING) != 0).isPresent()
        || read("status")
            .filter(text ->
                text.lines()
                    .filter(line -> line.startsWith("SigPnd:") || line.startsWith("ShdPnd:"))
                    .map(line -> line.substring(line.indexOf(':') + 1).strip())
                    .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) & KILL) != 0))
            .isPresent();
  }

  /** Whether it has a handler for the signal. */
  public boolean catches(int signal) {
    return read("status").stream()
        .flatMap(String::lines)
        .filter(line -> line.startsWith("SigCgt:"))
        .map(line -> Long.parseUnsignedLong(line.substring(line.indexOf(':') + 1).strip(), 16))
        .anyMatch(mask -> (mask & (1L << (signal - 1))) != 0);
  }

  /** The time since it started; a tick is 10 ms (proc(5), USER_HZ). */
  public Duration age() {
    return Duration.ofMillis(Math.max(0, HostClock.bootMillis() - startTicks * 10));
  }

  /** The name of a process's program as the kernel has it, at most 15 characters. */
  public static Optional<String> nameOf(int pid) {
    return read(pid, "comm").map(String::strip);
  }

  /** The command line with NUL between the arguments; a server process writes its title there. */
  public Optional<String> commandLine() {
    return read("cmdline");
  }

  /** Whether the working directory is this one, however it is written. */
  public boolean worksIn(Path directory) {
    try {
      return Files.isSameFile(proc(pid, "cwd"), directory);
    } catch (IOException | SecurityException e) {
      return false;
    }
  }

  /** Whether it runs as the directory's owner, and the kernel hides its working directory. */
  public boolean mayWorkUnseenIn(Path directory) {
    try {
      Files.readSymbolicLink(proc(pid, "cwd"));
      return false;
    } catch (AccessDeniedException _) {
      return runsAsOwnerOf(directory);
    } catch (IOException _) {
      return false;
    }
  }

  private boolean runsAsOwnerOf(Path file) {
    try {
      var line = "\nUid:\t%s\t".formatted(Files.getAttribute(file, "unix:uid"));
      return read("status").filter(it -> it.contains(line)).isPresent();
    } catch (IOException _) {
      return true;
    }
  }

  /** Whether it has this file open; false if the kernel hides that. */
  public boolean hasOpen(Path file) {
    try (var descriptors = Files.list(proc(pid, "fd"))) {
      var target = file.toRealPath();
      return descriptors.anyMatch(it -> isLinkTo(it, target));
    } catch (IOException | UncheckedIOException _) {
      return false;
    }
  }

  /** Does not follow the link, whose target may be on a disk that hangs. */
  private static boolean isLinkTo(Path link, Path target) {
    try {
      return Files.readSymbolicLink(link).equals(target);
    } catch (IOException _) {
      return false;
    }
  }

  /** A file of its directory in {@code /proc}. */
  public Optional<String> read(String file) {
    return read(pid, file);
  }

  private static Optional<String> read(int pid, String file) {
    try {
      return Optional.of(Files.readString(proc(pid, file), StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static Path proc(int pid, String file) {
    return Path.of("/proc", Integer.toString(pid), file);
  }

  private static Optional<Stat> stat(int pid) {
    return read(pid, "stat")
        .map(text -> {
          var fields = text.substring(text.lastIndexOf(')') + 2).split(" ", START + 2);
          return new Stat(
              fields[STATE].charAt(0),
              Integer.parseInt(fields[PARENT]),
              Long.parseLong(fields[FLAGS]),
              Long.parseLong(fields[START]));
        });
  }
}
