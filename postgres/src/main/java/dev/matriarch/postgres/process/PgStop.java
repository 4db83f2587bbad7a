package dev.matriarch.postgres.process;

import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Stops the server. Killed processes that are stuck on a hung disk count as stopped, because they
 * execute no more code ({@link ProcessId#isStuckInKernel}). An interrupt ends the wait, but the
 * shutdown continues.
 *
 * @param timeout after this an immediate stop kills the remaining processes, and a fast stop fails
 *     while the server keeps shutting down
 */
public record PgStop(Path dataDir, Mode mode, Duration timeout) {
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(5);

  /** Sessions exit within this time, unless the postmaster has failed to signal them. */
  private static final Duration PROMPT = Duration.ofSeconds(1);

  private static final Duration LOOK_EVERY = Duration.ofMillis(250);

  /** How long WAL senders may delay the shutdown checkpoint of a primary. */
  public static final Duration DRAIN = Duration.ofSeconds(5);

  /** How PostgreSQL shuts down (PostgreSQL documentation, "Shutting Down the Server"). */
  public enum Mode {
    /** Terminates the sessions, writes a checkpoint, and sends all WAL to the standbys. */
    FAST(PosixCalls.SIGINT),
    /** Exits at once; the next start runs crash recovery. */
    IMMEDIATE(PosixCalls.SIGQUIT);

    private final int signal;

    Mode(int signal) {
      this.signal = signal;
    }
  }

  /** Done means that no process of the server is left that a client could talk to. */
  public Outcome run() {
    return run(List.of(), DRAIN);
  }

  /** As {@link #run()}, and names those of the server's slots that have blocked the shutdown. */
  public Outcome run(List<ReplicationSlot> slots, Duration drain) {
    var running = RunningPostmaster.find(dataDir);
    if (running.isEmpty()) {
      return withoutOrphans("PostgreSQL is not running");
    }
    return stop(running.get().process(), new SenderDrain(drain, slots, Set.of()));
  }

  Outcome stop(ProcessId postmaster) {
    return stop(postmaster, new SenderDrain(DRAIN, List.of(), Set.of()));
  }

  private Outcome stop(ProcessId postmaster, SenderDrain blockers) {
    var began = System.nanoTime();
    postmaster.signal(mode.signal);
    postmaster.signal(PosixCalls.SIGCONT); // a suspended postmaster would not handle the signal
    try {
      if (!hasEnded(postmaster, blockers)) {
        if (mode == Mode.FAST) {
          return new Outcome.Failed(
              "PostgreSQL (process %d) is still shutting down after %s"
                  .formatted(postmaster.pid(), timeout));
        }
        ServerProcesses.killAll(postmaster);
        if (!ServerProcesses.awaitEnd(List.of(postmaster), KILL_TIMEOUT).isEmpty()) {
          return held(
              "process %d did not exit after SIGKILL. Check for hung disk I/O."
                  .formatted(postmaster.pid()));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Outcome.Failed("canceled while PostgreSQL was shutting down");
    }
    var done =
        "stopped (%s) in %d ms%s"
            .formatted(
                mode.name().toLowerCase(Locale.ROOT),
                (System.nanoTime() - began) / 1_000_000,
                blockers.summary());
    return PidFile.isGone(dataDir) ? new Outcome.Done(done) : withoutOrphans(done);
  }

  /**
   * Waits for the exit, and signals the children if a fast shutdown is slow. A postmaster that
   * loses its startup process around the shutdown request does not signal them, and waits forever
   * (postmaster.c, pmdie: nothing in PM_WAIT_BACKENDS). That happens to standbys when all processes
   * of a host are terminated at once.
   */
  private boolean hasEnded(ProcessId postmaster, SenderDrain blockers) throws InterruptedException {
    if (mode == Mode.IMMEDIATE || timeout.compareTo(PROMPT) <= 0) {
      return ProcessExit.await(postmaster, timeout);
    }
    if (ProcessExit.await(postmaster, PROMPT)) {
      return true;
    }
    // The commit guard hides the rows of waiting commits only if the postmaster ends their
    // sessions.
    if (!isPrimary()) {
      ServerProcesses.endingFirst(postmaster).forEach(it -> it.signal(PosixCalls.SIGTERM));
    }
    var exit = ProcessExit.watch(postmaster);
    for (var left = timeout.minus(PROMPT); left.isPositive(); left = left.minus(LOOK_EVERY)) {
      ArchiveCommands.cancelAtShutdown(dataDir, postmaster);
      if (ShutdownBlockers.areAllThatIsLeft(postmaster) && isPrimary()) {
        blockers.unblock(postmaster);
      }
      if (ProcessExit.await(exit, LOOK_EVERY)) {
        return true;
      }
    }
    return false;
  }

  private boolean isPrimary() {
    return ControlFile.read(dataDir)
        .filter(it -> it.state() == ControlData.State.IN_PRODUCTION)
        .isPresent();
  }

  private Outcome withoutOrphans(String done) {
    try {
      var orphans = ServerProcesses.killOrphans(dataDir);
      return new Outcome.Done(
          orphans == 0 ? done : "%s; killed %d leftover processes".formatted(done, orphans));
    } catch (IllegalStateException e) {
      return held(String.valueOf(e.getMessage()));
    }
  }

  /** The result if killed processes remain: success only if all of them are stuck in the kernel. */
  private Outcome held(String otherwise) {
    var held = ServerProcesses.stuckInKernel(dataDir);
    return held.isEmpty()
        ? new Outcome.Failed(otherwise)
        : new Outcome.Done(
            "killed, but %d processes are stuck in the kernel, including process %d. Check for hung disk I/O."
                .formatted(held.size(), held.getFirst().pid()));
  }
}
