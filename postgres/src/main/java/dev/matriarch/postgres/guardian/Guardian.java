package dev.matriarch.postgres.guardian;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.postgres.file.LogOffset;
import dev.matriarch.postgres.file.ServerLogTail;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.ServerLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A handle to the guardian: the postmaster's parent process, which stops PostgreSQL before the
 * lease expires even if the agent is dead or frozen.
 *
 * <p>Deadlines are absolute times of {@link HostClock}, never durations, so a delay in delivering
 * one cannot extend a lease. They are converted to the {@link GuardianClock} and written to a pipe,
 * which never blocks.
 *
 * <p>If the guardian fails, PostgreSQL keeps running unguarded. {@link #hasExited} detects an exit,
 * and {@link #isUnresponsive} a stopped or starved guardian. {@link #adopt} replaces either.
 *
 * <p>A guardian lives as long as its PostgreSQL, so its version may differ from the agent's. The
 * meaning of a command therefore never changes, and unknown commands are ignored.
 */
public final class Guardian implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Guardian.class);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(3);
  // A short wait is enough: after SIGKILL a process does nothing, even if it has not exited yet.
  private static final Duration END_TIMEOUT = Duration.ofMillis(200);
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  // The guardian treats a later deadline as a mistake in the unit.
  private static final Duration DEADLINE_AHEAD_MAX = Duration.ofDays(1);
  private static final String NAME = "guardian";
  private static final String PID_FILE = "guardian.pid";
  private static final String PIPE = "guardian.fifo";

  /** The outcome of sending a command to the guardian. */
  public enum SendResult {
    /** The command is in the pipe. */
    DELIVERED,
    /** The deadline has already passed; nothing was written. */
    PAST,
    /** The deadline cannot be converted to the guardian's clock; the previous one still applies. */
    UNRELATED,
    /** The pipe is full, because the guardian is stopped or starved. */
    STUCK,
    /** The guardian has exited. */
    GONE
  }

  /** The outcome of starting a guardian. */
  public sealed interface Start {
    record Watching(Guardian guardian) implements Start {}

    /** There is no guardian now, and no postmaster was started; {@code reason} is for the log. */
    record NotStarted(String reason) implements Start {}
  }

  private record Processes(ProcessId guardian, ProcessId postmaster) {}

  /**
   * The clock offset and the ends of the logs when a guardian is started or found. Earlier output
   * is ignored.
   *
   * @param dataDir empty for a guardian that was found
   */
  private record Baseline(
      GuardianClock clock, LogOffset log, LogOffset serverLog, Optional<Path> dataDir) {
    static Baseline in(Path controlDir, Optional<Path> dataDir) {
      return new Baseline(
          GuardianClock.measure(),
          LogOffset.endOf(controlDir.resolve(GuardianHome.LOG)),
          LogOffset.endOf(controlDir.resolve(GuardianHome.SERVER_LOG)),
          dataDir);
    }

    /** Failures are shown without a login, and a restore_command may print a secret. */
    Optional<String> serverFailure() {
      var output = serverLog.read();
      output.ifPresent(it -> LOG.warn("PostgreSQL's last output: {}", it));
      var collector =
          output
              .filter(it -> it.contains("redirecting log output to logging collector"))
              .flatMap(_ -> dataDir)
              .map(it -> new ServerLogTail(serverLog.log(), it));
      var file = collector.map(ServerLogTail::current).orElse(serverLog.log());
      return collector
          .map(ServerLogTail::sinceStart)
          .or(() -> output)
          .map(it -> ServerLog.cause(it, false).orElse("see " + file));
    }

    /** The output of a guardian that exited during startup, and of its PostgreSQL. */
    String exitReason() {
      return Stream.concat(log.read().stream(), serverFailure().stream())
          .reduce((guardian, server) -> guardian + "\n" + server)
          .orElse(PgCommand.SILENT);
    }
  }

  private final ProcessId process;
  private final ProcessId postmaster;
  private final CompletableFuture<ProcessId> postmasterExit;
  private final CompletableFuture<ProcessId> exit;
  private final Baseline baseline;
  private final int fd;

  @GuardedBy("this")
  private final PipeBacklog backlog = new PipeBacklog();

  @GuardedBy("this")
  private boolean closed;

  private Guardian(Processes processes, Baseline baseline, int fd) {
    this.process = processes.guardian;
    this.postmaster = processes.postmaster;
    this.baseline = baseline;
    this.fd = fd;
    this.exit = ProcessExit.watch(processes.guardian);
    // The guardian checks its postmaster periodically and on each command. The next start waits for
    // it to exit, so wake it before reporting the postmaster's exit.
    this.postmasterExit =
        ProcessExit.watch(processes.postmaster)
            .thenApply(it -> {
              var _ = sendIfOpen("ping");
              return it;
            });
  }

  /** Starts a postmaster with its guardian. The postmaster need not accept connections yet. */
  public static Start start(PostmasterLaunch launch) {
    var arguments = new ArrayList<String>();
    arguments.add("--");
    arguments.addAll(launch.command());
    return find(launch.home().controlDir())
        .filter(old -> !exitsWithPostmaster(old))
        .<Start>map(old ->
            new Start.NotStarted(
                "the guardian (process %d) is still supervising the postmaster (process %d)"
                    .formatted(old.process.pid(), old.postmaster.pid())))
        .orElseGet(() ->
            run(
                launch.home(),
                launch.firstDeadlineBootMillis(),
                arguments,
                launch.wholeEnvironment(System.getenv())));
  }

  /**
   * Starts a guardian for a running postmaster. An existing guardian is killed first, because it
   * would enforce an outdated deadline.
   *
   * @param deadlineBootMillis required if the postmaster is running as a primary
   */
  public static Start adopt(
      GuardianHome home, ProcessId postmaster, Optional<Long> deadlineBootMillis) {
    findRunning(home.controlDir()).map(Processes::guardian).ifPresent(Guardian::kill);
    // A guardian whose control directory was lost can still be found as the parent process.
    postmaster
        .parentPid()
        .filter(parent -> ProcessId.nameOf(parent).filter(NAME::equals).isPresent())
        .flatMap(ProcessId::of)
        .ifPresent(Guardian::kill);
    var arguments =
        List.of(
            "--adopt", Integer.toString(postmaster.pid()), Long.toString(postmaster.startTicks()));
    return run(home, deadlineBootMillis, arguments, System.getenv());
  }

  /** Connects to a running guardian, such as one that an earlier agent started. */
  public static Optional<Guardian> find(Path controlDir) {
    return findRunning(controlDir)
        .flatMap(
            processes -> connect(controlDir, processes, Baseline.in(controlDir, Optional.empty())));
  }

  /** The postmaster of a running guardian, whatever the data directory shows. */
  public static Optional<ProcessId> postmasterOf(Path controlDir) {
    return findRunning(controlDir).map(Processes::postmaster).filter(ProcessId::alive);
  }

  /**
   * Sends the end of the lease. It replaces the previous deadline, even if it is earlier.
   *
   * @throws IllegalArgumentException if it is more than a day ahead, which indicates a wrong unit
   */
  public SendResult setDeadline(long bootMillis) {
    var now = HostClock.bootMillis();
    if (bootMillis > now + DEADLINE_AHEAD_MAX.toMillis()) {
      throw new IllegalArgumentException(
          "a deadline at %d ms, now is %d ms: more than a day ahead".formatted(bootMillis, now));
    }
    return switch (baseline.clock) {
      case GuardianClock.Unrelated _ -> SendResult.UNRELATED;
      case GuardianClock.Related _ when bootMillis <= now -> SendResult.PAST;
      case GuardianClock.Related related -> send("deadline " + related.toGuardianTime(bootMillis));
    };
  }

  /** The guardian's clock, as measured when this handle was created. */
  public GuardianClock clock() {
    return baseline.clock;
  }

  /** Removes the deadline, for a standby or a paused cluster. */
  public SendResult clearDeadline() {
    return send("none");
  }

  /** Sends a command without effect, to check that the guardian is running. */
  public SendResult ping() {
    return send("ping");
  }

  /**
   * Tells the guardian to keep the watchdog device open while it has a deadline.
   *
   * @param firesAfter the device's timeout, counted from the last keepalive
   * @param later how long after the deadline the device may fire; keepalives stop in time for that
   */
  SendResult holdWatchdog(Path device, Duration firesAfter, Duration later) {
    return sendIfOpen(
        "watchdog %d %d %s"
            .formatted(firesAfter.toMillis(), later.toMillis(), device.toAbsolutePath()));
  }

  /** Tells the guardian to close the watchdog device. */
  SendResult releaseWatchdog() {
    return sendIfOpen("watchdog off");
  }

  /** Whether the guardian has this file open now. */
  boolean hasOpen(Path file) {
    try (var open = Files.list(Path.of("/proc", Integer.toString(process.pid()), "fd"))) {
      var target = file.toRealPath();
      return open.anyMatch(it -> {
        try {
          return Files.readSymbolicLink(it).equals(target);
        } catch (IOException closedMeanwhile) {
          return false;
        }
      });
    } catch (IOException | UncheckedIOException e) {
      return false;
    }
  }

  public boolean alive() {
    return process.alive();
  }

  /**
   * Whether the kernel has reported the guardian's exit. Unlike {@link #alive}, it does not read
   * /proc.
   */
  public boolean hasExited() {
    return exit.isDone();
  }

  /**
   * Whether the guardian has left its pipe unread for so long that it must be stopped or starved.
   */
  public synchronized boolean isUnresponsive() {
    return !closed && backlog.isStalledAt(PosixCalls.unread(fd), HostClock.now());
  }

  public ProcessId process() {
    return process;
  }

  public ProcessId postmaster() {
    return postmaster;
  }

  /** Completed when the postmaster has ended. */
  public CompletableFuture<ProcessId> postmasterExit() {
    return postmasterExit;
  }

  /** Why a PostgreSQL that was started with this guardian has exited, without secrets. */
  public String exitReason() {
    var _ = awaitEnd(process, LOG_TIMEOUT); // the log is then complete
    return baseline.serverFailure().orElse(PgCommand.SILENT);
  }

  /** Closes the pipe. The guardian keeps running. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      PosixCalls.close(fd);
    }
  }

  /** Sends a command from a thread that may race with {@link #close}. */
  private synchronized SendResult sendIfOpen(String line) {
    return closed ? SendResult.GONE : send(line);
  }

  private synchronized SendResult send(String line) {
    if (closed) {
      throw new IllegalStateException("the connection to the guardian is closed");
    }
    // Shorter than PIPE_BUF, so it is written as a whole or not at all.
    var result = PosixCalls.write(fd, line + "\n");
    if (result > 0) {
      backlog.written(HostClock.now());
      return SendResult.DELIVERED;
    }
    if (result == -PosixCalls.EAGAIN) {
      return SendResult.STUCK;
    }
    if (result == -PosixCalls.EPIPE) {
      return SendResult.GONE;
    }
    throw new IllegalStateException("could not write to the guardian's pipe, errno " + -result);
  }

  private static Start run(
      GuardianHome home,
      Optional<Long> deadline,
      List<String> arguments,
      Map<String, String> environment) {
    var problem = home.prepare();
    if (problem.isPresent()) {
      return new Start.NotStarted(problem.get());
    }
    var baseline = Baseline.in(home.controlDir(), Optional.of(home.dataDir()));
    if (deadline.isPresent() && baseline.clock instanceof GuardianClock.Unrelated(var reason)) {
      return new Start.NotStarted(reason);
    }
    var argv =
        new ArrayList<>(
            List.of(
                "setsid",
                "--",
                home.program().toAbsolutePath().toString(),
                "--control",
                home.controlDir().toString(),
                "--data",
                home.dataDir().toString()));
    if (deadline.isPresent() && baseline.clock instanceof GuardianClock.Related related) {
      argv.addAll(List.of("--deadline", Long.toString(related.toGuardianTime(deadline.get()))));
    }
    argv.addAll(arguments);
    var builder =
        ProgramRun.builder(argv)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(home.log().toFile()))
            .redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().putAll(environment);
    try {
      for (var old : List.of(PID_FILE, PIPE)) {
        Files.deleteIfExists(home.controlDir().resolve(old));
      }
      return awaitStart(home.controlDir(), baseline, Priority.startWithout(builder));
    } catch (IOException e) {
      return new Start.NotStarted("could not start the guardian: " + e.getMessage());
    }
  }

  /**
   * Not interruptible: it takes milliseconds, and an abandoned start could leave a server
   * unguarded.
   */
  private static Start awaitStart(Path controlDir, Baseline baseline, Process started) {
    var until = System.nanoTime() + START_TIMEOUT.toNanos();
    while (System.nanoTime() < until) {
      var processes = findRunning(controlDir).filter(p -> p.guardian.pid() == started.pid());
      var guardian = processes.flatMap(p -> connect(controlDir, p, baseline));
      if (guardian.isPresent()) {
        return new Start.Watching(guardian.get());
      }
      if (!started.isAlive()) {
        return new Start.NotStarted(
            "the guardian exited with status %d: %s"
                .formatted(started.exitValue(), baseline.exitReason()));
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    // Do not leave an unguarded postmaster behind.
    started.descendants().forEach(ProcessHandle::destroyForcibly);
    started.destroyForcibly();
    return new Start.NotStarted("the guardian did not start within " + START_TIMEOUT);
  }

  /** Waits for a guardian whose postmaster has exited to exit too, and returns whether it did. */
  private static boolean exitsWithPostmaster(Guardian old) {
    old.close();
    return !old.postmaster.alive() && awaitEnd(old.process, LEAVE_TIMEOUT);
  }

  private static boolean awaitEnd(ProcessId process, Duration timeout) {
    var until = System.nanoTime() + timeout.toNanos();
    while (process.alive() && System.nanoTime() < until) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    return !process.alive();
  }

  private static void kill(ProcessId guardian) {
    guardian.signal(PosixCalls.SIGKILL);
    var _ = awaitEnd(guardian, END_TIMEOUT);
  }

  private static Optional<Guardian> connect(
      Path controlDir, Processes processes, Baseline baseline) {
    var fd = PosixCalls.openForWriting(controlDir.resolve(PIPE).toString());
    return fd < 0 ? Optional.empty() : Optional.of(new Guardian(processes, baseline, fd));
  }

  private static Optional<Processes> findRunning(Path controlDir) {
    try {
      var words = Files.readString(controlDir.resolve(PID_FILE)).strip().split(" ", -1);
      var processes =
          new Processes(
              new ProcessId(Integer.parseInt(words[0]), Long.parseLong(words[1])),
              new ProcessId(Integer.parseInt(words[2]), Long.parseLong(words[3])));
      return Optional.of(processes).filter(p -> p.guardian.alive());
    } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
