package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.file.SlotFiles;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.guardian.GuardianHome;
import dev.matriarch.postgres.guardian.PostmasterLaunch;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the server under a guardian process. The configuration files must already be written.
 *
 * <p>Starting and waiting are separate steps, because recovery may take longer than a lease. In
 * between, the caller receives the guardian and keeps extending its deadline.
 *
 * @param commandLine parameters that ALTER SYSTEM must not override
 * @param guardedLibraries {@code shared_preload_libraries} with the commit guard. It is passed
 *     last, so that {@link PostmasterOptions} still shows a list in {@code commandLine}
 * @param environment further variables of the postmaster; asked only for a real start
 * @param fallback the start with the previous settings, if they differ; see {@link #orFallback}
 */
public record PgStart(
    GuardianHome home,
    PgBinaries binaries,
    OsUser user,
    SortedMap<String, String> commandLine,
    Optional<String> guardedLibraries,
    Supplier<Map<String, String>> environment,
    Supplier<Optional<PgStart>> fallback) {
  public static final String STANDBY_SIGNAL = "standby.signal";
  public static final String RECOVERY_SIGNAL = "recovery.signal";
  private static final Logger LOG = LoggerFactory.getLogger(PgStart.class);
  private static final Duration POLL = Duration.ofMillis(10);

  private static final Duration LOOK_FOR_IDLE_REPLAY = Duration.ofSeconds(2);

  /** A copy that is still idle after this time may need WAL that its upstream has removed. */
  private static final Duration FIRST_WAL = Duration.ofSeconds(10);

  private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);

  /** A later failure is one of recovery, which is not worth repeating with other settings. */
  public static final Duration SETTINGS_FAIL_WITHIN = Duration.ofSeconds(10);

  /** More repetitions bring no further speedup. */
  private static final int REHEARSALS = 10;

  /** Without the commit guard, further variables and a fallback. */
  public PgStart(
      GuardianHome home, PgBinaries binaries, OsUser user, SortedMap<String, String> commandLine) {
    this(home, binaries, user, commandLine, Optional.empty(), Map::of, Optional::empty);
  }

  /** The result of waiting for a start. */
  public sealed interface Readiness {
    /** The server accepts connections, or is a running standby with {@code hot_standby} off. */
    record Accepting() implements Readiness {}

    /**
     * The server is still recovering, or the wait was interrupted; the interrupt flag stays set.
     */
    record NotYet(String reason) implements Readiness {}

    /** The server has exited; {@code reason} includes its last output. */
    record Ended(String reason) implements Readiness {}
  }

  /**
   * Warms up the JVM by running the read-only steps of a start while the server is up. Cold code is
   * many times slower, which would delay the restart of a crashed primary.
   */
  public void rehearse() {
    for (var n = 0; n < REHEARSALS; n++) {
      var _ = ServerProcesses.workingIn(home.dataDir());
      var _ = obstacle();
    }
  }

  /** Runs the command line of a start so that it only reads the configuration files. */
  public Outcome readConfiguration() {
    var argv = new ArrayList<>(argv());
    argv.addAll(List.of("-C", "port", "-c", "log_line_prefix=", "-c", "log_destination=stderr"));
    return PgCommand.of(user.switchTo(), argv).runToSuccess(READ_TIMEOUT);
  }

  /**
   * Makes an attempt with this start. If that fails at once, and leaves no server, it makes another
   * with the fallback.
   *
   * @param failure the reason, if the attempt has failed and was not canceled
   */
  public <T> T orFallback(Function<PgStart, T> attempt, Function<T, Optional<String>> failure) {
    var began = System.nanoTime();
    var result = attempt.apply(this);
    var reason = failure.apply(result);
    if (reason.isEmpty()
        || System.nanoTime() - began > SETTINGS_FAIL_WITHIN.toNanos()
        || Thread.currentThread().isInterrupted()
        || obstacle().isPresent()) {
      return result;
    }
    var second = fallback.get().filter(it -> !it.commandLine.equals(commandLine));
    if (second.isEmpty()) {
      return result;
    }
    LOG.warn(
        "starting PostgreSQL with its previous parameters, because the start with the new ones"
            + " failed: {}",
        reason.get());
    return attempt.apply(second.get());
  }

  /** Starts a server that cannot become a primary by itself. */
  public Guardian.Start asStandby() {
    return exists(STANDBY_SIGNAL)
        ? start(Optional.empty())
        : new Guardian.Start.NotStarted(
            "%s has no %s: it would start as a primary".formatted(home.dataDir(), STANDBY_SIGNAL));
  }

  /**
   * Starts a primary, or a server that recovers to a target and then becomes one.
   *
   * @param deadlineBootMillis the end of the lease by {@link dev.matriarch.postgres.os.HostClock};
   *     nothing is started if it is too close
   */
  public Guardian.Start asPrimary(long deadlineBootMillis) {
    return exists(STANDBY_SIGNAL)
        ? new Guardian.Start.NotStarted(
            "%s has a %s: it would start as a standby".formatted(home.dataDir(), STANDBY_SIGNAL))
        : start(Optional.of(deadlineBootMillis));
  }

  private Guardian.Start start(Optional<Long> deadline) {
    return obstacle()
        .<Guardian.Start>map(Guardian.Start.NotStarted::new)
        .orElseGet(() -> {
          // Backends that outlived a killed postmaster would keep the shared memory in use.
          ServerProcesses.killOrphans(home.dataDir());
          if (exists(STANDBY_SIGNAL)) {
            discardConflictSlot();
          }
          var variables = new HashMap<>(environment.get());
          variables.putAll(StaleLockFiles.prepareStart(home.dataDir()));
          return Guardian.start(new PostmasterLaunch(home, user, argv(), variables, deadline));
        });
  }

  /** A standby would send its last xmin to the primary forever, and SQL cannot drop it. */
  private void discardConflictSlot() {
    try {
      new SlotFiles(home.dataDir()).discard(ReplicationSlot.CONFLICT_DETECTION);
    } catch (IOException e) {
      LOG.warn(
          "could not remove the replication slot {}: {}",
          ReplicationSlot.CONFLICT_DETECTION,
          e.toString());
    }
  }

  private Optional<String> obstacle() {
    var major = PgVersion.majorOf(home.dataDir());
    if (major.isEmpty()) {
      return Optional.of(
          "%s has no readable PG_VERSION: it is not a data directory, or its disk is not mounted"
              .formatted(home.dataDir()));
    }
    if (major.get() != binaries.version().major()) {
      return Optional.of(
          "%s belongs to PostgreSQL %d, but the binaries in %s are version %s. Install PostgreSQL %d or set postgresql.bin_dir."
              .formatted(
                  home.dataDir(),
                  major.get(),
                  binaries.directory(),
                  binaries.version(),
                  major.get()));
    }
    return RunningPostmaster.find(home.dataDir())
        .map(running -> "a postmaster is already running, process " + running.process().pid());
  }

  private List<String> argv() {
    var argv = new ArrayList<String>();
    argv.add(binaries.program("postgres"));
    argv.add("-D");
    argv.add(home.dataDir().toString());
    commandLine.forEach((name, value) -> {
      argv.add("-c");
      argv.add(name + "=" + value);
    });
    guardedLibraries.ifPresent(it -> argv.addAll(List.of("-c", "shared_preload_libraries=" + it)));
    return argv;
  }

  /**
   * Waits until the server accepts connections, exits, or has run out of WAL. An interrupt ends the
   * wait, and kills the server only if it has not written its lock file yet.
   */
  public Readiness awaitReady(Guardian guardian, Duration timeout) {
    var until = System.nanoTime() + timeout.toNanos();
    var pid = guardian.postmaster().pid();
    var began = System.nanoTime();
    var replayingAt = began;
    while (!guardian.postmasterExit().isDone()) {
      var status = ownLockFile(pid).map(PidFile::status).orElse(PidFile.Status.UNKNOWN);
      if (status == PidFile.Status.READY || status == PidFile.Status.STANDBY) {
        return new Readiness.Accepting();
      }
      if (System.nanoTime() >= until) {
        return new Readiness.NotYet(
            "PostgreSQL is not accepting connections after %d s".formatted(timeout.toSeconds()));
      }
      if (System.nanoTime() - replayingAt > LOOK_FOR_IDLE_REPLAY.toNanos()) {
        if (exists(STANDBY_SIGNAL)
            && (!ControlFile.awaitsBackupEnd(home.dataDir())
                || System.nanoTime() - began > FIRST_WAL.toNanos())
            && IdleReplay.isReached(guardian.postmaster())) {
          return new Readiness.NotYet("PostgreSQL needs more WAL before it accepts connections");
        }
        replayingAt = System.nanoTime();
      }
      try {
        if (ProcessExit.await(guardian.postmasterExit(), POLL)) {
          break;
        }
      } catch (InterruptedException e) {
        if (ownLockFile(pid).isEmpty()) {
          // Without a lock file a later stop would not find it. It has not touched the data yet.
          guardian.postmaster().signal(PosixCalls.SIGKILL);
        }
        Thread.currentThread().interrupt();
        return new Readiness.NotYet("canceled while PostgreSQL was starting");
      }
    }
    return new Readiness.Ended("PostgreSQL exited during startup: " + guardian.exitReason());
  }

  private Optional<PidFile> ownLockFile(int pid) {
    return PidFile.read(home.dataDir()).filter(file -> file.pid() == pid);
  }

  private boolean exists(String file) {
    return Files.exists(home.dataDir().resolve(file));
  }

  /** The files that make a server start in recovery. */
  public static List<Path> signals(Path dataDir) {
    return List.of(dataDir.resolve(STANDBY_SIGNAL), dataDir.resolve(RECOVERY_SIGNAL));
  }
}
