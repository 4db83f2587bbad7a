package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.fence.FenceSessions.State;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Fences a running standby without a restart. The empty {@code primary_conninfo} and {@code
 * restore_command} are already on disk; this applies them and waits until no WAL can arrive.
 *
 * <p>A reload is not enough. While replay is paused or blocked, the startup process does not stop
 * the WAL receiver, which keeps receiving and confirming WAL. So the receiver is terminated here.
 * The fence holds once there is no receiver <em>and</em> the startup process is waiting to retry:
 * it has then read the new settings, or reads them before it requests another receiver
 * (xlogrecovery.c, WaitForWALToBecomeAvailable).
 *
 * <p>A startup process with a replay backlog has also read them once it has advanced by a record
 * (PerformWalRecovery). It is left running, since a restart would have more to replay.
 *
 * @param running the postmaster of the standby
 */
record FenceInPlace(RunningPostmaster running, FenceSessions sessions) {
  /** Faster polling would take CPU time from the processes that it waits for. */
  private static final Duration POLL = Duration.ofMillis(2);

  /** Extends the time limit for a busy host, where the reload and the replay may be slow. */
  private static final int PROOF_FACTOR = 5;

  private static final Duration REPLAY_MIN = Duration.ofMillis(50);

  /** Replay is making progress if it has advanced within this time. */
  private static final Duration MOVES_WITHIN = Duration.ofMillis(100);

  /**
   * The end of the WAL of a fenced server.
   *
   * @param position the end of the last complete record
   * @param atRecordBoundary whether no partial record was received after it
   */
  record End(Position position, boolean atRecordBoundary) {}

  /** How an attempt ended. */
  sealed interface Attempt {
    record Fenced(End end) implements Attempt {}

    /**
     * The server has to be stopped.
     *
     * @param walEnd the end of its WAL; empty if unknown, or if more may have arrived since
     */
    record NeedsStop(String why, Optional<Position> walEnd) implements Attempt {}
  }

  /**
   * Attempts the fence.
   *
   * @param limit the time for replay to finish; a slow or hung server gets {@link #PROOF_FACTOR}
   *     times as long
   */
  Attempt run(Duration limit) {
    var began = System.nanoTime();
    var untilNanos = began + limit.toNanos();
    var timeout = limit.multipliedBy(PROOF_FACTOR);
    var proofUntil = began + timeout.toNanos();
    try {
      return attempt(untilNanos, proofUntil, timeout);
    } catch (SQLException e) {
      // A cached session may belong to an earlier postmaster, so retry once with new sessions.
      sessions.close();
    }
    try {
      return attempt(untilNanos, proofUntil, timeout);
    } catch (SQLException e) {
      sessions.close();
      return needsStop(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
  }

  private Attempt attempt(long untilNanos, long proofUntil, Duration timeout) throws SQLException {
    sessions.open(Duration.ofNanos(proofUntil - System.nanoTime()), timeout);
    var before = sessions.state();
    if (!before.inRecovery()) {
      return needsStop("PostgreSQL is running as primary");
    }
    // The postmaster signals its children one by one. Signal the startup process directly too,
    // because it is the one that requests WAL receivers.
    if (!running.process().signal(PosixCalls.SIGHUP)
        || before.startup().filter(it -> it.signal(PosixCalls.SIGHUP)).isEmpty()) {
      return needsStop("PostgreSQL has exited");
    }
    while (!sessions.state().sourcesEmpty()) {
      if (System.nanoTime() >= proofUntil) {
        return needsStop("PostgreSQL did not apply the empty primary_conninfo and restore_command");
      }
      pause();
    }
    var replayUntil = Math.max(untilNanos, System.nanoTime() + REPLAY_MIN.toNanos());
    return awaitFenced(before, replayUntil, Math.max(replayUntil, proofUntil));
  }

  private Attempt awaitFenced(State before, long replayUntil, long slowUntil) throws SQLException {
    var ended = new HashSet<ProcessId>();
    var woken = Optional.<ProcessId>empty();
    var replay = new StallDetector<Optional<Lsn>>(MOVES_WITHIN);
    while (true) {
      var asleep = woken.flatMap(ProcessId::sleep);
      var state = sessions.state();
      if (!state.inRecovery()) {
        return needsStop("PostgreSQL has been promoted");
      }
      var receivers = terminateReceivers(state, ended);
      if (receivers == 0 && state.startupIsIdle()) {
        // A partial record is never replayed. But a startup process that was woken and is asleep
        // again has replayed all that it can.
        if (state.allReplayed()
            || (asleep.isPresent() && asleep.equals(woken.flatMap(ProcessId::sleep)))) {
          return new Attempt.Fenced(end(sessions, state));
        }
        if (woken.isEmpty()) {
          woken = state.startup().filter(it -> it.signal(PosixCalls.SIGHUP));
        }
      }
      if (receivers > 0 && System.nanoTime() >= slowUntil) {
        return needsStop("the WAL receiver did not exit");
      }
      replay.observe(state.replayed(), System.nanoTime());
      var isLate = System.nanoTime() >= replayUntil;
      if (receivers == 0
          && isLate
          && !state.replayIsHeld()
          && replay.isAdvancing(System.nanoTime())) {
        var end = receivedEnd(before);
        if (end.isPresent()) {
          return new Attempt.Fenced(new End(end.get(), false));
        }
      }
      // Give up at once on paused replay; a delay or a conflict may end soon. Replay that only
      // lacks CPU or disk time gets longer, because a restart needs much more of both.
      var givesUp = state.replayIsBlocked() ? isLate : System.nanoTime() >= slowUntil;
      if (receivers == 0 && (state.replayIsPaused() || givesUp)) {
        var why = "WAL replay did not finish; it is waiting for " + waiting(state);
        return new Attempt.NeedsStop(why, receivedEnd(before));
      }
      pause();
    }
  }

  /** Warms up the parts of a fence that have no effect. */
  static void warmUp(RunningPostmaster running) {
    var receivers = ServerProcesses.walReceivers(running.process());
    receivers.forEach(ProcessId::sleep);
    var _ = running.process().signal(PosixCalls.NO_SIGNAL);
  }

  /**
   * Terminates the WAL receivers, and returns how many still exist. Each is signaled only once, and
   * gets time to flush its WAL.
   */
  private int terminateReceivers(State state, Set<ProcessId> signaled) {
    var receivers = new HashSet<>(ServerProcesses.walReceivers(running.process()));
    // A new receiver may not have set its process title yet.
    state
        .receiver()
        .flatMap(ProcessId::of)
        .filter(
            it -> it.parentPid().filter(parent -> parent == running.process().pid()).isPresent())
        .ifPresent(receivers::add);
    receivers.stream().filter(signaled::add).forEach(it -> it.signal(PosixCalls.SIGTERM));
    return receivers.size();
  }

  /**
   * Whether {@code end} covers all received WAL. IDENTIFY_SYSTEM includes received WAL only on the
   * timeline being replayed, so anything beyond it is on a later timeline.
   */
  private static boolean coversReceived(Position end, State state) {
    return state.received().filter(it -> it.compareTo(end.lsn()) > 0).isEmpty();
  }

  /**
   * The end of the received WAL once no receiver is left, possibly within a record. It is empty if
   * the server has not streamed since it started, because any amount of unreplayed WAL may then be
   * on disk. A server starts streaming only after it has replayed that WAL.
   */
  private Optional<Position> receivedEnd(State before) throws SQLException {
    // Query again: the receiver may have written more before it exited.
    var now = sessions.state();
    if (now.received().isEmpty()) {
      return Optional.empty();
    }
    var end = sessions.identify();
    if (coversReceived(end, now)) {
      return Optional.of(end);
    }
    // A receiver changes its timeline only when the startup process tells it to.
    var received = now.received().get();
    return before.receivedTimeline().map(timeline -> new Position(timeline, received));
  }

  /** The end of the WAL of a server without a WAL source; empty until replay has finished. */
  static Optional<End> replayed(FenceSessions sessions) throws SQLException {
    var state = sessions.state();
    return state.inRecovery() && state.startupIsIdle() && state.receiver().isEmpty()
        ? Optional.of(end(sessions, state))
        : Optional.empty();
  }

  /**
   * The end of the last complete record. A partial record after it contains no acknowledged commit,
   * and a restart would discard it too.
   */
  private static End end(FenceSessions sessions, State state) throws SQLException {
    var identified = sessions.identify();
    var end = state.replayed().orElse(identified.lsn());
    return new End(new Position(identified.timeline(), end), identified.lsn().compareTo(end) <= 0);
  }

  static String waiting(State state) {
    return state.startupWait().orElse("nothing");
  }

  static void pause() {
    LockSupport.parkNanos(POLL.toNanos());
  }

  private static Attempt needsStop(String why) {
    return new Attempt.NeedsStop(why, Optional.empty());
  }
}
