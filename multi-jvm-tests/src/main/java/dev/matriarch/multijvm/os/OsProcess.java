package dev.matriarch.multijvm.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Finds and signals processes on this host. */
public final class OsProcess {
  private OsProcess() {}

  /**
   * Sends a signal.
   *
   * @param signal its name, {@code KILL} for example
   */
  public static void signal(String signal, long... pids) {
    if (pids.length > 0) {
      run(
          Stream.concat(
                  Stream.of("kill", "-" + signal), LongStream.of(pids).mapToObj(Long::toString))
              .toList());
    }
  }

  /** Lets a process or thread run as soon as it wakes, if the host allows real-time scheduling. */
  public static void prioritize(long id) {
    run(List.of("chrt", "--fifo", "--reset-on-fork", "--pid", "1", Long.toString(id)));
  }

  /** The kernel's ID of the calling platform thread. */
  public static long threadId() {
    try {
      return Long.parseLong(
          Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName().toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static boolean isAlive(long pid) {
    try {
      var stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      return !stat.substring(stat.lastIndexOf(')') + 2).startsWith("Z");
    } catch (IOException ended) {
      return false;
    }
  }

  /** The command line, as {@code ps} shows it; empty when the process has ended. */
  public static String title(long pid) {
    try {
      var arguments = Files.readAllBytes(Path.of("/proc", Long.toString(pid), "cmdline"));
      return new String(arguments, StandardCharsets.UTF_8).replace('\0', ' ');
    } catch (IOException ended) {
      return "";
    }
  }

  /**
   * The processes whose working directory or arguments are in this directory. Its name is unique,
   * so unrelated processes do not match.
   */
  public static long[] of(Path folder) {
    return ProcessHandle.allProcesses()
        .mapToLong(ProcessHandle::pid)
        .filter(pid -> pid != ProcessHandle.current().pid())
        .filter(pid -> isIn(pid, folder))
        .toArray();
  }

  /** Kills all processes of the directory, including any that are forked meanwhile. */
  public static void killAll(Path folder) {
    Await.until(
        "the end of all processes of " + folder,
        Duration.ofSeconds(20),
        () -> {
          var left = of(folder);
          signal("KILL", left);
          return left.length == 0;
        });
  }

  private static boolean isIn(long pid, Path folder) {
    var process = Path.of("/proc", Long.toString(pid));
    if (!isAlive(pid)) {
      return false;
    }
    try {
      if (Files.readSymbolicLink(process.resolve("cwd")).startsWith(folder)) {
        return true;
      }
    } catch (IOException ended) {
      return false;
    }
    return title(pid).contains(folder + "/");
  }

  /** Runs a short command and returns its output, ignoring its exit status. */
  public static String run(List<String> command) {
    return new Launch(command).run();
  }

  /**
   * As {@link #run}.
   *
   * @throws IllegalStateException if it fails
   */
  public static String require(List<String> command) {
    return new Launch(command).require();
  }
}
