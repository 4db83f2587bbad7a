package dev.matriarch.postgres.guardian;

import dev.matriarch.postgres.file.LogPlace;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.Priority;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.ServerLog;
import java.io.File;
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
 * The agent's hand on the guardian process, which is the parent of the postmaster and stops it
 * before the lease ends, also when the agent is dead or frozen.
 *
 * <p>Deadlines are points in time of {@link HostClock}, never remaining times: a pause between
 * working one out and its arrival cannot prolong a lease. The guardian is told them by its own
 * {@link GuardianClock}, whatever its version. Telling never blocks. When the guardian itself dies
 * PostgreSQL goes on unwatched: {@link #hasEnded} says so at once; one that is stopped or starved
 * leaves its pipe unread, which {@link #isDeaf} says. {@link #adopt} puts a new one in place of
 * either.
 *
 * <p>The guardian may be of another version than the agent, since it lives as long as its
 * PostgreSQL. The meaning of a line never changes, and a line that is unknown is ignored.
 */
public final class Guardian implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Guardian.class);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(3);
  // Killed is enough: it does nothing any more, even where the kernel cannot take it away yet.
  private static final Duration END_TIMEOUT = Duration.ofMillis(200);
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  // The guardian takes times farther ahead for a mistake in the unit.
  private static final Duration FARTHEST = Duration.ofDays(1);
  private static final String NAME = "guardian";
  private static final String PID_FILE = "guardian.pid";
  private static final String PIPE = "guardian.fifo";

  /** What became of a line for the guardian. */
  public enum Told {
    /** It is in the pipe. */
    DELIVERED,
    /** The time is over already; nothing was written. */
    PAST,
    /** Nobody knows what the guardian's clock will show then; it keeps its last deadline. */
    UNRELATED,
    /** The pipe is full: the guardian does not read, it is stopped or starved. */
    STUCK,
    /** The guardian has ended. */
    GONE
  }

  /** How putting a guardian in place ended. */
  public sealed interface Start {
    record Watching(Guardian guardian) implements Start {}

    /** There is no guardian now, and no postmaster was started; {@code reason} is for the log. */
    record NotStarted(String reason) implements Start {}
  }

  /** The first protocol that knows the watchdog device. */
  private static final int WITH_WATCHDOG = 2;

  private record Pair(ProcessId guardian, ProcessId postmaster, int protocol) {}

  /** How things stand when it is started, or found: what its logs hold is of others. */
  private record Beginning(GuardianClock clock, LogPlace log, LogPlace serverLog) {
    static Beginning in(Path controlDir) {
      return new Beginning(
          GuardianClock.measure(),
          LogPlace.endOf(controlDir.resolve(GuardianHome.LOG)),
          LogPlace.endOf(controlDir.resolve(GuardianHome.SERVER_LOG)));
    }

    /** Failures are shown without a login, and a restore_command may print a secret. */
    Optional<String> serverFailure() {
      var output = serverLog.read();
      output.ifPresent(it -> LOG.warn("PostgreSQL's last output: {}", it));
      return output.map(it -> ServerLog.cause(it, false).orElse("see " + serverLog.log()));
    }

    /** Of one that has ended at once, or its PostgreSQL has. */
    String lastWords() {
      return Stream.concat(log.read().stream(), serverFailure().stream())
          .reduce((guardian, server) -> guardian + "\n" + server)
          .orElse(PgCommand.SILENT);
    }
  }

  private final ProcessId process;
  private final ProcessId postmaster;
  private final CompletableFuture<ProcessId> postmasterExit;
  private final CompletableFuture<ProcessId> exit;
  private final int protocol;
  private final Beginning beginning;
  private final int fd;
  private final PipeBacklog attention = new PipeBacklog();
  private boolean closed;

  private Guardian(Pair pair, Beginning beginning, int fd) {
    this.process = pair.guardian;
    this.postmaster = pair.postmaster;
    this.protocol = pair.protocol;
    this.beginning = beginning;
    this.fd = fd;
    this.exit = ProcessExit.watch(pair.guardian);
    // It looks after its postmaster now and then, or when it is spoken to. Who starts the next one
    // waits for it to leave, so it is told before anybody hears of the end.
    this.postmasterExit =
        ProcessExit.watch(pair.postmaster)
            .thenApply(it -> {
              var _ = tellIfOpen("ping");
              return it;
            });
  }

  /** Starts a postmaster with its guardian. The postmaster need not accept connections yet. */
  public static Start start(PostmasterLaunch launch) {
    var arguments = new ArrayList<String>();
    arguments.add("--");
    arguments.addAll(launch.command());
    return find(launch.home().controlDir())
        .filter(old -> !isLeaving(old))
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
   * Puts a guardian over a postmaster that runs without one. A guardian that is in place but does
   * not listen any more is ended first: it would go on by an old deadline.
   *
   * @param deadlineBootMillis needed when the postmaster runs as a primary
   */
  public static Start adopt(
      GuardianHome home, ProcessId postmaster, Optional<Long> deadlineBootMillis) {
    living(home.controlDir()).map(Pair::guardian).ifPresent(Guardian::end);
    // One whose control directory was lost is still the parent.
    postmaster
        .parentPid()
        .filter(parent -> ProcessId.nameOf(parent).filter(NAME::equals).isPresent())
        .flatMap(ProcessId::of)
        .ifPresent(Guardian::end);
    var arguments =
        List.of(
            "--adopt", Integer.toString(postmaster.pid()), Long.toString(postmaster.startTicks()));
    return run(home, deadlineBootMillis, arguments, System.getenv());
  }

  /** Takes over the pipe of the living guardian that an earlier agent has left behind. */
  public static Optional<Guardian> find(Path controlDir) {
    return living(controlDir).flatMap(pair -> connect(controlDir, pair, Beginning.in(controlDir)));
  }

  /**
   * Says when the lease ends. The newest time counts, be it later or earlier.
   *
   * @throws IllegalArgumentException if it is more than a day ahead, which is a wrong unit
   */
  public Told setDeadline(long bootMillis) {
    var now = HostClock.bootMillis();
    if (bootMillis > now + FARTHEST.toMillis()) {
      throw new IllegalArgumentException(
          "a deadline at %d ms, now is %d ms: more than a day ahead".formatted(bootMillis, now));
    }
    return switch (beginning.clock) {
      case GuardianClock.Unrelated _ -> Told.UNRELATED;
      case GuardianClock.Related _ when bootMillis <= now -> Told.PAST;
      case GuardianClock.Related related -> tell("deadline " + related.show(bootMillis));
    };
  }

  /** How its clock and the host's were related when this hand was laid on it. */
  public GuardianClock clock() {
    return beginning.clock;
  }

  /** Says that there is no lease to watch: a standby, or the operator has paused the cluster. */
  public Told clearDeadline() {
    return tell("none");
  }

  /** Only finds out whether the guardian is there. */
  public Told ping() {
    return tell("ping");
  }

  /**
   * Names the watchdog device that the guardian holds as long as it has a deadline.
   *
   * @param firesAfter the last write
   * @param later than the deadline by so much it may fire; it is written to only so long
   * @see #knowsWatchdog
   */
  Told holdWatchdog(Path device, Duration firesAfter, Duration later) {
    return tellIfOpen(
        "watchdog %d %d %s"
            .formatted(firesAfter.toMillis(), later.toMillis(), device.toAbsolutePath()));
  }

  /** Lets go of the device. */
  Told releaseWatchdog() {
    return tellIfOpen("watchdog off");
  }

  /** Whether this guardian is of a version that can hold a device. */
  boolean knowsWatchdog() {
    return protocol >= WITH_WATCHDOG;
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

  /** As {@link #alive}, without a look into /proc: the kernel says when it ends. */
  public boolean hasEnded() {
    return exit.isDone();
  }

  /** Whether it has left its pipe unread for so long that it is stopped, or starved. */
  public synchronized boolean isDeaf() {
    return !closed && attention.isLostAt(PosixCalls.unread(fd), HostClock.now());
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
  public String lastWords() {
    var _ = awaitEnd(process, LOG_TIMEOUT); // all is in the log then
    return beginning.serverFailure().orElse(PgCommand.SILENT);
  }

  /** Lets go of the pipe; the guardian goes on. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      PosixCalls.close(fd);
    }
  }

  /** For another thread than the one that lets go. */
  private synchronized Told tellIfOpen(String line) {
    return closed ? Told.GONE : tell(line);
  }

  private synchronized Told tell(String line) {
    if (closed) {
      throw new IllegalStateException("the connection to the guardian is closed");
    }
    // Shorter than PIPE_BUF, so it is written as a whole or not at all.
    var result = PosixCalls.write(fd, line + "\n");
    if (result > 0) {
      attention.spoken(HostClock.now());
      return Told.DELIVERED;
    }
    if (result == -PosixCalls.EAGAIN) {
      return Told.STUCK;
    }
    if (result == -PosixCalls.EPIPE) {
      return Told.GONE;
    }
    throw new IllegalStateException("could not write to the guardian's pipe, errno " + -result);
  }

  private static Start run(
      GuardianHome home,
      Optional<Long> deadline,
      List<String> arguments,
      Map<String, String> environment) {
    var unfit = home.prepare();
    if (unfit.isPresent()) {
      return new Start.NotStarted(unfit.get());
    }
    var beginning = Beginning.in(home.controlDir());
    if (deadline.isPresent() && beginning.clock instanceof GuardianClock.Unrelated(var reason)) {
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
    if (deadline.isPresent() && beginning.clock instanceof GuardianClock.Related related) {
      argv.addAll(List.of("--deadline", Long.toString(related.show(deadline.get()))));
    }
    argv.addAll(arguments);
    var builder =
        new ProcessBuilder(argv)
            .directory(new File("/"))
            .redirectInput(new File("/dev/null"))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(home.log().toFile()))
            .redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().putAll(environment);
    try {
      for (var old : List.of(PID_FILE, PIPE)) {
        Files.deleteIfExists(home.controlDir().resolve(old));
      }
      return awaitStart(home.controlDir(), beginning, Priority.startWithout(builder));
    } catch (IOException e) {
      return new Start.NotStarted("could not start the guardian: " + e.getMessage());
    }
  }

  /** Not interruptible: this takes milliseconds, and half a start would be a server unwatched. */
  private static Start awaitStart(Path controlDir, Beginning beginning, Process started) {
    var until = System.nanoTime() + START_TIMEOUT.toNanos();
    while (System.nanoTime() < until) {
      var pair = living(controlDir).filter(p -> p.guardian.pid() == started.pid());
      var guardian = pair.flatMap(p -> connect(controlDir, p, beginning));
      if (guardian.isPresent()) {
        return new Start.Watching(guardian.get());
      }
      if (!started.isAlive()) {
        return new Start.NotStarted(
            "the guardian exited with status %d: %s"
                .formatted(started.exitValue(), beginning.lastWords()));
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    // A postmaster that it may have started is not left behind unwatched.
    started.descendants().forEach(ProcessHandle::destroyForcibly);
    started.destroyForcibly();
    return new Start.NotStarted("the guardian did not start within " + START_TIMEOUT);
  }

  /** One whose postmaster has ended goes by itself; it is given the time. */
  private static boolean isLeaving(Guardian old) {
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

  private static void end(ProcessId guardian) {
    guardian.signal(PosixCalls.SIGKILL);
    var _ = awaitEnd(guardian, END_TIMEOUT);
  }

  private static Optional<Guardian> connect(Path controlDir, Pair pair, Beginning beginning) {
    var fd = PosixCalls.openForWriting(controlDir.resolve(PIPE).toString());
    return fd < 0 ? Optional.empty() : Optional.of(new Guardian(pair, beginning, fd));
  }

  private static Optional<Pair> living(Path controlDir) {
    try {
      var words = Files.readString(controlDir.resolve(PID_FILE)).strip().split(" ", -1);
      var pair =
          new Pair(
              new ProcessId(Integer.parseInt(words[0]), Long.parseLong(words[1])),
              new ProcessId(Integer.parseInt(words[2]), Long.parseLong(words[3])),
              words.length > 4 ? Integer.parseInt(words[4]) : 1);
      return Optional.of(pair).filter(p -> p.guardian.alive());
    } catch (IOException | NumberFormatException | ArrayIndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
