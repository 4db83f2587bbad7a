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
 * A fast shutdown that limits how long it waits for WAL senders. An unresponsive standby or a slow
 * logical subscriber can delay the shutdown checkpoint ({@link ShutdownBlockers}), and the server's
 * exit after it. Ending the server after that checkpoint still leaves cleanly shut down data.
 *
 * @param timeout after this the shutdown becomes immediate
 * @param state reads the state in the control file; empty if it is unreadable
 * @param sent whether {@code written} waits until all standbys have all WAL. If not, the postmaster
 *     is briefly suspended ({@link Attempt#suspendPostmaster}). It also waits if the shutdown has
 *     switched to a new WAL segment
 * @param written called once when the last WAL is written, usually before all processes have
 *     exited; never if the control file cannot be parsed
 */
public record DrainingStop(
    Path dataDir,
    Senders senders,
    Duration timeout,
    Supplier<Optional<ControlData.State>> state,
    boolean sent,
    Consumer<ControlData> written) {
  private static final String LACKING = "not every standby or subscriber had received all WAL";

  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(30);

  /** Most stops have ended by then, and the control file need not be read. */
  private static final Duration POLL_EVERY = Duration.ofMillis(250);

  private static final Duration SLICE = Duration.ofMillis(5);

  /** The polling interval while the successor is waiting for the shutdown checkpoint. */
  private static final Duration SHORT_SLICE = Duration.ofMillis(1);

  /**
   * How long the postmaster is suspended for the shutdown checkpoint, and again for the successor's
   * promotion. Each usually takes less. New connections to this server wait meanwhile.
   */
  private static final Duration SUSPEND_FOR = Duration.ofMillis(200);

  /** How long the successor may take to receive the rest of a segment and to create the next. */
  private static final Duration SEGMENT_TIMEOUT = Duration.ofSeconds(5);

  /** Lets the server exit by itself once an awaited WAL sender has. Longer than a poll. */
  private static final Duration EXIT_AFTER_SENDER = Duration.ofSeconds(1);

  private static final long MIN_SEGMENT_BYTES = 1 << 20;
  private static final long SEGMENT_HEADER_BYTES = 40;

  /**
   * How WAL senders are treated.
   *
   * @param drain their time limit. It applies before the checkpoint to those that lag, then to the
   *     others, and once more to all after the checkpoint
   * @param slots the slots before the shutdown
   * @param dispensable the PIDs of those that are terminated at once
   * @param awaited the PIDs of those to which that limit does not apply
   */
  public record Senders(
      Duration drain,
      List<ReplicationSlot> slots,
      Set<Integer> dispensable,
      Set<Integer> awaited) {}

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
    private final long ends = began + timeout.toNanos();
    private long nextPoll = began + POLL_EVERY.toNanos();
    private final SenderDrain blockers =
        new SenderDrain(senders.drain(), senders.slots(), senders.awaited());
    private List<ProcessId> awaited = List.of();
    private long drainEnds = ends;
    private boolean checkpointed;
    private boolean reported;

    /** The successor was close behind, but must now receive the padding of a segment. */
    private boolean switchedSegment;

    /** The postmaster is suspended for an unfinished checkpoint only once. */
    private boolean heldForCheckpoint;

    /** The control file cannot be parsed, so the progress of the shutdown is unknown. */
    private boolean unreadable;

    Attempt(ProcessId postmaster) {
      this.postmaster = postmaster;
      exit = ProcessExit.watch(postmaster);
    }

    Outcome run() throws InterruptedException {
      // There may be thousands of processes to inspect, and PgBouncer is paused already.
      var isNeeded = !senders.dispensable().isEmpty() || !senders.awaited().isEmpty();
      var running = isNeeded ? ShutdownBlockers.all(postmaster) : List.<ProcessId>of();
      awaited = running.stream().filter(it -> senders.awaited().contains(it.pid())).toList();
      postmaster.signal(PosixCalls.SIGINT);
      postmaster.signal(PosixCalls.SIGCONT); // a suspended postmaster would not handle the signal
      // Only now, so that their clients cannot connect again.
      running.stream()
          .filter(it -> senders.dispensable().contains(it.pid()))
          .forEach(it -> it.signal(PosixCalls.SIGTERM));
      while (System.nanoTime() < Math.min(ends, drainEnds)) {
        var slice = Math.min(SLICE.toNanos(), ends - System.nanoTime());
        if (ProcessExit.await(exit, Duration.ofNanos(slice))) {
          reportOnceWritten(); // it may have ended within one slice
          return ended(
              PgStop.Mode.FAST,
              "stopped (fast) in %d ms%s"
                  .formatted(
                      (System.nanoTime() - began) / 1_000_000,
                      blockers.hasTerminated() ? blockers.summary() + "; " + LACKING : ""));
        }
        reportOnceWritten();
        if (reported || checkpointed || unreadable) {
          ServerProcesses.terminateRejectingBackends(
              postmaster); // they delay nothing before this point
        }
        if (System.nanoTime() >= nextPoll) {
          poll();
          nextPoll = System.nanoTime() + POLL_EVERY.toNanos();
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
     * A WAL sender exits when its standby has confirmed all WAL, but also when its connection
     * breaks. The exit of one therefore does not end the wait for the others.
     */
    private boolean isAwaitingStandby() {
      return awaited.stream().anyMatch(ProcessId::alive);
    }

    /**
     * Reports the shutdown checkpoint as soon as the control file shows it (xlog.c,
     * CreateCheckPoint). Waiting for the WAL senders and the archiver to exit, and for memory to be
     * freed, would double the time.
     */
    private void reportOnceWritten() throws InterruptedException {
      if (reported) {
        return;
      }
      var control = ControlFile.read(dataDir);
      unreadable = control.isEmpty();
      var isWritten = isIn(ControlData.State.SHUT_DOWN, control);
      if (sent || switchedSegment) {
        if (isWritten && !ServerProcesses.isSending(postmaster)) {
          report(control.get());
        }
      } else if (isWritten
          || (!heldForCheckpoint && isIn(ControlData.State.SHUTTING_DOWN, control))) {
        suspendPostmaster(control);
      }
    }

    private void report(ControlData control) {
      reported = true;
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
     * Suspends the postmaster, which is not needed once the shutdown checkpoint has begun; WAL
     * senders finish without it. Otherwise it would close the streams, and the successor would try
     * to reconnect before its promotion. It would also fork a process to reject each new
     * connection.
     */
    private void suspendPostmaster(Optional<ControlData> seen) throws InterruptedException {
      var control = seen;
      var until = System.nanoTime() + SUSPEND_FOR.toNanos();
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
            report(control.get());
            ProcessExit.await(exit, SUSPEND_FOR);
          }
        }
      } finally {
        postmaster.signal(PosixCalls.SIGCONT);
      }
    }

    private void poll() throws InterruptedException {
      ArchiveCommands.cancelAtShutdown(dataDir, postmaster);
      var seen = checkpointed ? Optional.<ControlData.State>empty() : state.get();
      if (seen.equals(Optional.of(ControlData.State.SHUT_DOWN))) {
        checkpointed = true;
        reportOnceWritten(); // it may have been written since the last slice
        var limit = switchedSegment && !reported ? SEGMENT_TIMEOUT : senders.drain();
        drainEnds = System.nanoTime() + limit.toNanos();
      } else if (seen.equals(Optional.of(ControlData.State.IN_PRODUCTION))
          && ShutdownBlockers.areAllThatIsLeft(postmaster)) {
        blockers.unblock(postmaster);
      }
      if (checkpointed && isAwaitingStandby()) {
        drainEnds = Math.max(drainEnds, System.nanoTime() + EXIT_AFTER_SENDER.toNanos());
      }
    }
  }

  /** Stops any remaining processes; a completed fast shutdown leaves none. */
  private Outcome ended(PgStop.Mode mode, String detail) {
    if (PidFile.isGone(dataDir)) {
      return new Outcome.Done(detail);
    }
    var rest = new PgStop(dataDir, mode, KILL_TIMEOUT).run();
    return rest instanceof Outcome.Done ? new Outcome.Done(detail) : rest;
  }
}
