package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.fence.FenceSessions.State;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.RecoveryConflicts;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 * (PerformWalRecovery). It is left running, since a restart would have more to replay. A pause and
 * conflicting queries are ended instead, as a restart would end them too.
 *
 * @param running the postmaster of the standby
 */
record FenceInPlace(RunningPostmaster running, FenceSessions sessions, WalFiles files) {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyFence.class);

  /** Faster polling would take CPU time from the processes that it waits for. */
  private static final Duration POLL = Duration.ofMillis(2);

  /** Extends the time limit for a busy host, where the reload and the replay may be slow. */
  private static final int PROOF_FACTOR = 5;

  private static final Duration REPLAY_MIN = Duration.ofMillis(50);

  /** Replay is making progress if it has advanced within this time. */
  private static final Duration MOVES_WITHIN = Duration.ofMillis(100);

  /** How an attempt ended. */
  sealed interface Attempt {
    record Fenced(Measurement end) implements Attempt {}

    /** The server has to be stopped. */
    record NeedsStop(String why) implements Attempt {}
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
    return awaitFenced(replayUntil, Math.max(replayUntil, proofUntil));
  }

  private Attempt awaitFenced(long replayUntil, long slowUntil) throws SQLException {
    var ended = new HashSet<ProcessId>();
    var woken = Optional.<ProcessId>empty();
    var replay = new StallDetector<Optional<Lsn>>(MOVES_WITHIN);
    var conflicts = new RecoveryConflicts();
    var hasResumed = false;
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
        var isFinal = asleep.isPresent() && asleep.equals(woken.flatMap(ProcessId::sleep));
        if (state.allReplayed() || isFinal) {
          var end = Measurement.whenIdle(sessions, state, files);
          if (end.isReplayed()) {
            return fenced(end);
          }
          if (isFinal) {
            return needsStop("WAL replay does not continue to " + end.wal().position());
          }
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
          && (isLate || state.hasBacklog())
          && !state.replayIsHeld()
          && replay.isAdvancing(System.nanoTime())) {
        try {
          return fenced(Measurement.duringReplay(sessions, files));
        } catch (IOException e) {
          return needsStop("could not read the WAL: " + e.getMessage());
        }
      }
      if (state.replayIsPaused() && !hasResumed) {
        LOG.warn("resuming paused WAL replay, because PostgreSQL must be fenced");
        hasResumed = true;
        sessions.resumeReplay();
        ServerProcesses.wakeReplay(running.process());
      } else if (isLate && state.startupWait().isPresent()) {
        sessions.end(conflicts);
      }
      // Replay that only lacks CPU or disk time gets longer: a restart needs much more of both.
      var givesUp = state.replayIsBlocked() ? isLate : System.nanoTime() >= slowUntil;
      if (receivers == 0 && givesUp) {
        return needsStop("WAL replay did not finish; it is waiting for " + waiting(state));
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

  private static Attempt fenced(Measurement end) {
    return RunningStandbyRules.needsRestart(end.wal())
        ? needsStop(
            "it has the history of timeline %d, but no WAL record of it"
                .formatted(end.wal().unentered().getLast()))
        : new Attempt.Fenced(end);
  }

  static String waiting(State state) {
    return state.startupWait().orElse("nothing");
  }

  static void pause() {
    LockSupport.parkNanos(POLL.toNanos());
  }

  private static Attempt needsStop(String why) {
    return new Attempt.NeedsStop(why);
  }
}
