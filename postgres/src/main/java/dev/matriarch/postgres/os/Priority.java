package dev.matriarch.postgres.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the agent CPU priority over queries and locks its memory, so that a busy host does not
 * delay heartbeats. The programs that the agent starts inherit neither.
 *
 * <p>A nice value only counts within a scheduling group, and with autogroups (sched(7)) each
 * session, so each backend of PostgreSQL, is a group. The agent therefore sets the nice value of
 * its autogroup, too.
 */
public final class Priority {
  /** Runs a program with a low CPU priority, and as the first victim if memory runs out. */
  public static final List<String> EXPENDABLE =
      List.of(
          "sh",
          "-c",
          "echo 1000 >/proc/self/oom_score_adj; unset PG_OOM_ADJUST_FILE; exec nice \"$@\"",
          "sh");

  private static final Logger LOG = LoggerFactory.getLogger(Priority.class);

  /** Set by the launcher. The AOT training runs without the launcher, and so without priority. */
  private static final int NICE = Integer.getInteger("matriarch.nice", 0);

  private static final Duration CHECK_EVERY = Duration.ofSeconds(5);
  private static final Duration STARTUP = Duration.ofSeconds(30);
  private static final Path AUTOGROUP = Path.of("/proc/self/autogroup");

  /** CAP_IPC_LOCK and CAP_SYS_NICE, which the systemd unit grants. */
  private static final long CAPABILITIES = 1L << 14 | 1L << 23;

  private static final boolean HAS_AMBIENT_CAPABILITIES =
      (Long.parseUnsignedLong(status("CapAmb"), 16) & CAPABILITIES) != 0;

  /** Otherwise the autogroup is shared with other programs, such as the operator's shell. */
  private static final boolean USES_AUTOGROUP =
      NICE < 0 && Files.exists(AUTOGROUP) && status("NSsid").equals(status("NSpid"));

  private static final AtomicBoolean RAISED = new AtomicBoolean();

  private static volatile List<String> refused = List.of();

  private Priority() {}

  /** False with {@code MATRIARCH_NICE=0}. */
  public static boolean isWanted() {
    return NICE < 0;
  }

  /** What {@link #raise} could not do, each worded to follow "could not". */
  public static List<String> refused() {
    return refused;
  }

  /**
   * Raises the priority on the first call, and logs a warning if that is not permitted.
   *
   * @param fallback runs on a thread of its own if the CPU priority is refused
   */
  public static void raise(Runnable fallback) {
    if (NICE >= 0 || RAISED.getAndSet(true)) {
      return;
    }
    var missing = new ArrayList<String>();
    var hasPriority = setNice(NICE);
    if (!hasPriority) {
      missing.add("raise the agent's CPU priority (requires CAP_SYS_NICE)");
      BackgroundTask.start("cpu-reserve", fallback);
    }
    if (PosixCalls.lockMemory() < 0) {
      missing.add("lock the agent's memory (requires CAP_IPC_LOCK)");
    }
    refused = List.copyOf(missing);
    if (!missing.isEmpty()) {
      LOG.warn(
          "could not {}. An overloaded host can delay heartbeats and cause a failover. Use the"
              + " shipped systemd unit, or set MATRIARCH_NICE=0 to run without priority.",
          String.join(" or ", missing));
    }
    BackgroundTask.start("priority", () -> maintain(hasPriority));
  }

  /** Covers threads and mappings that are new since the last check, and detects spinning. */
  private static void maintain(boolean hasPriority) {
    var usage = CpuUsage.NORMAL;
    for (var age = Duration.ZERO; ; age = age.plus(CHECK_EVERY)) {
      var cpuBefore = cpuTime();
      var began = System.nanoTime();
      LockSupport.parkNanos(CHECK_EVERY.toNanos());
      var cores = (double) cpuTime().minus(cpuBefore).toNanos() / (System.nanoTime() - began);
      var before = usage;
      usage = usage.after(cores, age);
      var _ = PosixCalls.lockMemory();
      if (hasPriority) {
        var _ = setNice(usage == CpuUsage.SPINNING ? 0 : NICE);
        if (usage == CpuUsage.SPINNING && before != usage) {
          LOG.warn(
              "the agent has used {} % of a CPU for {} s; it runs at normal priority until that"
                  + " ends",
              Math.round(cores * 100), 2 * CHECK_EVERY.toSeconds());
        }
      }
    }
  }

  /** A failover may keep a CPU busy for one interval, but not for two. */
  enum CpuUsage {
    NORMAL,
    HIGH,
    SPINNING;

    /** A starting agent is busy for longer, and may already hold the lease of a running primary. */
    CpuUsage after(double cores, Duration age) {
      return age.compareTo(STARTUP) < 0 ? NORMAL : after(cores);
    }

    /** The state after an interval in which the agent used so many CPUs on average. */
    CpuUsage after(double cores) {
      return switch (this) {
        case NORMAL -> cores > 0.75 ? HIGH : NORMAL;
        case HIGH -> cores > 0.75 ? SPINNING : NORMAL;
        case SPINNING -> cores > 0.25 ? SPINNING : NORMAL;
      };
    }
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Linux has a nice value for each thread. */
  private static boolean setNice(int nice) {
    if (PosixCalls.setNice(0, nice) < 0) {
      return false;
    }
    try (var threads = Files.list(Path.of("/proc/self/task"))) {
      threads.forEach(
          it -> PosixCalls.setNice(Integer.parseInt(it.getFileName().toString()), nice));
      if (USES_AUTOGROUP && !Files.readString(AUTOGROUP).endsWith(" nice " + nice + "\n")) {
        Files.writeString(AUTOGROUP, Integer.toString(nice));
      }
    } catch (IOException | RuntimeException e) {
      // The kernel accepts ten such writes a second from all processes, and Java reports a refusal
      // as a RuntimeException. The next check repeats the write.
      LOG.debug("could not set the nice value of the autogroup", e);
    }
    return true;
  }

  /**
   * Starts a program with a nice value that is not negative. The flag for that belongs to a thread
   * and also affects the threads that it creates, so the program is started by a thread of its own.
   */
  public static Process startWithout(ProcessBuilder builder) throws IOException {
    if (NICE >= 0) {
      return builder.start();
    }
    var started = new CompletableFuture<Process>();
    var spawn =
        Thread.ofPlatform()
            .name("spawn")
            .daemon()
            .unstarted(() -> {
              try {
                var _ = PosixCalls.resetPriorityOnFork();
                started.complete(builder.start());
              } catch (OutOfMemoryError e) {
                started.completeExceptionally(new IOException(e.getMessage(), e));
              } catch (IOException | RuntimeException | Error e) {
                started.completeExceptionally(e);
              }
            });
    try {
      spawn.start();
      return started.join();
    } catch (OutOfMemoryError e) {
      // A host that refuses a thread would refuse the process too.
      throw new IOException(e.getMessage(), e);
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw e;
    }
  }

  /** The command prefix that takes a program out of the agent's autogroup; the pid stays. */
  public static List<String> leavingAutogroup() {
    return USES_AUTOGROUP ? List.of("setsid", "--") : List.of();
  }

  /** The command prefix that drops the agent's capabilities. Any others are the operator's. */
  static List<String> droppingCapabilities() {
    return HAS_AMBIENT_CAPABILITIES
        ? List.of("setpriv", "--inh-caps=-sys_nice,-ipc_lock", "--")
        : List.of();
  }

  /** The last word of a line of /proc/self/status; 0 if this kernel has no such line. */
  private static String status(String field) {
    try (var lines = Files.lines(Path.of("/proc/self/status"))) {
      return lines
          .filter(it -> it.startsWith(field + ":"))
          .map(it -> it.substring(it.lastIndexOf('\t') + 1))
          .findFirst()
          .orElse("0");
    } catch (IOException e) {
      throw new IllegalStateException("could not read /proc/self/status", e);
    }
  }
}
