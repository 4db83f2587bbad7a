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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A fast stop with a limit on how long it waits for the clients of WAL senders: one that has gone
 * silent, or a logical subscriber that is slow, can keep the shutdown checkpoint from beginning
 * ({@link ShutdownBlockers}), and the server from ending after it. What is ended then is a server
 * whose data are complete and marked as shut down.
 *
 * @param drain how long the WAL senders may take: before the checkpoint, first those that are
 *     behind another and then the others; and after it all of them
 * @param timeout after it PostgreSQL is stopped at once, whatever it is doing
 * @param state what the control file says; empty: it cannot be read
 * @param slots as they were before the stop
 * @param dispensable the process IDs of WAL senders that are ended at once
 * @param sent whether {@code written} waits until all that stream from here have all WAL; if not,
 *     what is left of the server keeps still for a moment from then on ({@link Attempt#keepStill}).
 *     It also waits if the shutdown has switched to a new WAL segment
 * @param written is told once that it has written its last WAL, mostly while its last processes
 *     still end; not at all where that cannot be seen
 */
public record DrainingStop(
    Path dataDir,
    Duration drain,
    Duration timeout,
    Supplier<Optional<ControlData.State>> state,
    List<ReplicationSlot> slots,
    Set<Integer> dispensable,
    boolean sent,
    Consumer<ControlData> written) {
  private static final String LACKING = "not every standby or subscriber had received all WAL";

  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

  /** Most stops have ended by then, and the control file need not be read. */
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);

  private static final Duration SLICE = Duration.ofMillis(5);

  /** As {@link #SLICE}, for what the successor waits for. */
  private static final Duration SHORT_SLICE = Duration.ofMillis(1);

  /**
   * A shutdown checkpoint after another one takes less, and mostly the successor takes writes so
   * long after that. Clients that knock here wait for both.
   */
  private static final Duration STILL = Duration.ofMillis(200);

  /** How long the successor may take to receive the rest of a segment and to create the next. */
  private static final Duration SEGMENT_TIMEOUT = Duration.ofSeconds(5);

  private static final long MIN_SEGMENT_BYTES = 1 << 20;
  private static final long SEGMENT_HEADER_BYTES = 40;

  /** As {@link PgStop#run}. */
  public Outcome run() {
    var running = RunningPostmaster.find(dataDir);
    if (running.isEmpty()) {
      return new PgStop(dataDir, PgStop.Mode.FAST, timeout).run();
    }
    try {
      return new Attempt(running.get().process()).run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Outcome.Failed("canceled while PostgreSQL was shutting down");
    }
  }

  /** One stop of one server. Times are of {@link System#nanoTime}. */
  private final class Attempt {
    private final ProcessId postmaster;
    private final CompletableFuture<ProcessId> exit;
    private final long began = System.nanoTime();
    private long ends = began + timeout.toNanos();
    private long nextLook = began + LOOK_EVERY.toNanos();
    private final SenderDrain blockers = new SenderDrain(drain, slots);
    private boolean checkpointed;
    private boolean told;

    /** The successor was close behind, but must now receive the padding of a segment. */
    private boolean switchedSegment;

    /** One that takes long is not waited for like this again. */
    private boolean heldForCheckpoint;

    /** It is of another version, and does not tell how far the server is. */
    private boolean unreadable;

    Attempt(ProcessId postmaster) {
      this.postmaster = postmaster;
      exit = ProcessExit.watch(postmaster);
    }

    Outcome run() throws InterruptedException {
      var senders = dispensable.isEmpty() ? List.<ProcessId>of() : ShutdownBlockers.all(postmaster);
      postmaster.signal(PosixCalls.SIGINT);
      // Only now, so that their clients cannot connect again.
      senders.stream()
          .filter(it -> dispensable.contains(it.pid()))
          .forEach(it -> it.signal(PosixCalls.SIGTERM));
      while (System.nanoTime() < ends) {
        var slice = Math.min(SLICE.toNanos(), ends - System.nanoTime());
        if (ProcessExit.await(exit, Duration.ofNanos(slice))) {
          tellOnceWritten(); // it may have ended within one slice
          return ended(
              PgStop.Mode.FAST,
              "stopped (fast) in %d ms%s"
                  .formatted(
                      (System.nanoTime() - began) / 1_000_000,
                      blockers.hasTerminated() ? "; " + LACKING : ""));
        }
        tellOnceWritten();
        if (told || checkpointed || unreadable) {
          ServerProcesses.turnAway(postmaster); // nobody waits for their end before
        }
        if (System.nanoTime() >= nextLook) {
          look();
          nextLook = System.nanoTime() + LOOK_EVERY.toNanos();
        }
      }
      if (!checkpointed) {
        return ended(
            PgStop.Mode.IMMEDIATE,
            "stopped (immediate) because the shutdown checkpoint took too long");
      }
      var isLacking = blockers.hasTerminated() || ServerProcesses.isSending(postmaster);
      return ended(
          PgStop.Mode.IMMEDIATE,
          "stopped; " + (isLacking ? LACKING : "the archiver or another process had not exited"));
    }

    /**
     * A server says so in its control file when only WAL senders and the archiver are left (xlog.c,
     * CreateCheckPoint). To end them and to give its memory back takes it as long again.
     */
    private void tellOnceWritten() throws InterruptedException {
      if (told) {
        return;
      }
      var control = ControlFile.read(dataDir);
      unreadable = control.isEmpty();
      var isWritten = isIn(ControlData.State.SHUT_DOWN, control);
      if (sent || switchedSegment) {
        if (isWritten && !ServerProcesses.isSending(postmaster)) {
          tell(control.get());
        }
      } else if (isWritten
          || (!heldForCheckpoint && isIn(ControlData.State.SHUTTING_DOWN, control))) {
        keepStill(control);
      }
    }

    private void tell(ControlData control) {
      told = true;
      written.accept(control);
    }

    /** A server that archives switches segments before this checkpoint (xlog.c, ShutdownXLOG). */
    private static boolean beginsSegment(ControlData control) {
      return control.checkpoint().lsn().bytes() % MIN_SEGMENT_BYTES == SEGMENT_HEADER_BYTES;
    }

    private static boolean isIn(ControlData.State state, Optional<ControlData> control) {
      return control.filter(it -> it.state() == state).isPresent();
    }

    /**
     * From the begin of the shutdown checkpoint on nothing needs the postmaster, which would end
     * the streams: the successor's server would connect anew, in vain, and be promoted only after
     * that. And for each client that knocks it would make a process that turns it away. WAL senders
     * need no postmaster to send what is left.
     */
    private void keepStill(Optional<ControlData> seen) throws InterruptedException {
      var control = seen;
      var until = System.nanoTime() + STILL.toNanos();
      heldForCheckpoint = true;
      postmaster.signal(PosixCalls.SIGSTOP);
      try {
        while (!isIn(ControlData.State.SHUT_DOWN, control) && System.nanoTime() < until) {
          ProcessExit.await(exit, SHORT_SLICE);
          control = ControlFile.read(dataDir);
        }
        if (isIn(ControlData.State.SHUT_DOWN, control)) {
          switchedSegment = beginsSegment(control.get());
          if (!switchedSegment) {
            tell(control.get());
            ProcessExit.await(exit, STILL);
          }
        }
      } finally {
        postmaster.signal(PosixCalls.SIGCONT);
      }
    }

    private void look() throws InterruptedException {
      ArchiveCommands.cancelAtShutdown(dataDir, postmaster);
      var seen = checkpointed ? Optional.<ControlData.State>empty() : state.get();
      if (seen.equals(Optional.of(ControlData.State.SHUT_DOWN))) {
        checkpointed = true;
        tellOnceWritten(); // it may have been written since the last slice
        var limit = switchedSegment && !told ? SEGMENT_TIMEOUT : drain;
        ends = Math.min(ends, System.nanoTime() + limit.toNanos());
      } else if (seen.equals(Optional.of(ControlData.State.IN_PRODUCTION))
          && ShutdownBlockers.areAllThatIsLeft(postmaster)) {
        blockers.unblock(postmaster);
      }
    }
  }

  /** Ends what is left of it, which is nothing after a fast stop. */
  private Outcome ended(PgStop.Mode mode, String detail) {
    if (PidFile.isGone(dataDir)) {
      return new Outcome.Done(detail);
    }
    var rest = new PgStop(dataDir, mode, KILL_TIMEOUT).run();
    return rest instanceof Outcome.Done ? new Outcome.Done(detail) : rest;
  }
}
