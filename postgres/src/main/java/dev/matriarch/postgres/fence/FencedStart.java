package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.connection.KeptConnection;
import dev.matriarch.postgres.file.PidFile;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.IdleReplay;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.wal.WalFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Measures a server that was started without a source of WAL. It waits for replay first, which
 * shows that the server can use its WAL.
 */
record FencedStart(Guardian guardian, FenceSessions sessions, WalFiles files) {
  /** A server that has just started serves no writes, so waiting is better than reconnecting. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  /** A refused login or query may need corrected settings, which wait for the fence to end. */
  private static final Duration REFUSED_FOR = Duration.ofSeconds(2);

  /** The limit for a server that accepts no connections, while its replay sleeps. */
  private static final Duration DELAYED_FOR = Duration.ofSeconds(1);

  private static final Duration START_POLL = Duration.ofMillis(10);

  /**
   * Returns when replay has ended or is held, or after {@code limit}.
   *
   * @throws IOException with the reason why the server has no position
   */
  Measurement measure(Duration limit, BooleanSupplier cancelled) throws IOException {
    var until = System.nanoTime() + limit.toNanos();
    var activeAt = System.nanoTime();
    var refusal = Optional.<SQLException>empty();
    while (System.nanoTime() < until) {
      if (guardian.postmasterExit().isDone()) {
        throw new IOException("PostgreSQL exited during startup: " + guardian.exitReason());
      }
      if (acceptsConnections()) {
        try {
          var end = ask();
          if (end.isPresent()) {
            return end.get();
          }
          refusal = Optional.empty();
        } catch (KeptConnection.StillOpening e) {
          // The host is overloaded.
        } catch (SQLException e) {
          sessions.close();
          if (isRefusal(e)) {
            refusal = Optional.of(e);
            until = Math.min(until, System.nanoTime() + REFUSED_FOR.toNanos());
          }
        }
        FenceInPlace.pause();
      } else {
        if (ServerProcesses.startup(guardian.postmaster()).flatMap(ProcessId::sleep).isEmpty()) {
          activeAt = System.nanoTime();
        } else if (staysClosed(System.nanoTime() - activeAt >= DELAYED_FOR.toNanos())) {
          break;
        }
        LockSupport.parkNanos(START_POLL.toNanos());
      }
      // Without a lock file, a stop that follows would not find the server.
      if (cancelled.getAsBoolean() && status().isPresent()) {
        throw new IOException("canceled during WAL replay");
      }
    }
    if (refusal.isPresent()) {
      throw new IOException(refusal.get().getMessage(), refusal.get());
    }
    return Measurement.withoutSession(files);
  }

  /** Empty while replay advances. */
  private Optional<Measurement> ask() throws SQLException, IOException {
    sessions.open(StandbyFence.CONNECT_TIMEOUT, ANSWER_TIMEOUT);
    var state = sessions.state();
    if (!state.inRecovery()) {
      throw new IOException("PostgreSQL has been promoted");
    }
    if (state.startupIsIdle() && state.receiver().isEmpty()) {
      return Optional.of(Measurement.whenIdle(sessions, state, files));
    }
    return state.replayIsHeld()
        ? Optional.of(Measurement.duringReplay(sessions, files))
        : Optional.empty();
  }

  /**
   * A consistent standby accepts no connections while its snapshot of running transactions has
   * overflowed. A postmaster that sleeps has handled the signals of the startup process.
   */
  private boolean staysClosed(boolean isDelayed) {
    return (isDelayed || IdleReplay.isReached(guardian.postmaster()))
        && guardian.postmaster().sleep().isPresent()
        && !acceptsConnections();
  }

  private boolean acceptsConnections() {
    return status().equals(Optional.of(PidFile.Status.READY));
  }

  private Optional<PidFile.Status> status() {
    return PidFile.read(files.dataDir())
        .filter(it -> it.pid() == guardian.postmaster().pid())
        .map(PidFile::status);
  }

  /** The server has answered, and is not merely starting, stopping or slow. */
  private static boolean isRefusal(SQLException failure) {
    return !Objects.requireNonNullElse(failure.getSQLState(), "08").matches("(08|57).*");
  }
}
