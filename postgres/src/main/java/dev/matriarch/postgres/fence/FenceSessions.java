package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.connection.KeptConnection;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.postgres.sql.RecoveryConflicts;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The two sessions that verify a fence: one as the superuser, and a replication connection, which
 * alone reports the exact position. They stay open, because a login takes longer than the fence.
 * Not thread-safe.
 */
final class FenceSessions implements AutoCloseable {
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(1);

  /** The limit for each reply of the server during a login. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(3);

  /** SQLSTATE {@code admin_shutdown}: the session was terminated. */
  private static final String ADMIN_SHUTDOWN = "57P01";

  /** A query takes less than a millisecond, and a whole fence has a few hundred milliseconds. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMillis(300);

  /** Scans the process list only once, because it runs hundreds of times a second. */
  private static final String STATE =
      """
      SELECT pg_is_in_recovery(),
             current_setting('primary_conninfo') = '' AND current_setting('restore_command') = '',
             a.startup, a.startup_wait, a.receiver,
             pg_last_wal_receive_lsn()::text,
             pg_last_wal_replay_lsn()::text
        FROM (SELECT max(pid) FILTER (WHERE backend_type = 'startup') AS startup,
                     max(wait_event) FILTER (WHERE backend_type = 'startup') AS startup_wait,
                     max(pid) FILTER (WHERE backend_type = 'walreceiver') AS receiver
                FROM pg_stat_get_activity(NULL)) a\
      """;

  private final KeptConnection local;
  private final KeptConnection walSender;

  /**
   * One sample of the server's recovery state.
   *
   * @param sourcesEmpty whether the session sees empty {@code primary_conninfo} and {@code
   *     restore_command}
   * @param startup the startup process
   * @param startupWait its wait event
   * @param receiver the PID of a registered WAL receiver
   * @param received the end of the WAL streamed since the server started
   */
  record State(
      boolean inRecovery,
      boolean sourcesEmpty,
      Optional<ProcessId> startup,
      Optional<String> startupWait,
      Optional<Integer> receiver,
      Optional<Lsn> received,
      Optional<Lsn> replayed) {
    private static final String IDLE = "RecoveryRetrieveRetryInterval";
    private static final String PAUSED = "RecoveryPause";
    private static final Set<String> HELD = Set.of("RecoveryApplyDelay", PAUSED);
    private static final Set<String> BLOCKED = Set.of("RecoveryApplyDelay", "RestoreCommand");

    /** Whether replay has reached the end of the WAL on disk, and is waiting to retry. */
    boolean startupIsIdle() {
      return startupWait.filter(IDLE::equals).isPresent();
    }

    /** Whether all streamed WAL is replayed. A trailing partial record keeps this false. */
    boolean allReplayed() {
      return received.isEmpty()
          || replayed.filter(it -> it.compareTo(received.get()) >= 0).isPresent();
    }

    boolean replayIsPaused() {
      return startupWait.filter(PAUSED::equals).isPresent();
    }

    /** Whether replay is paused or waiting for {@code recovery_min_apply_delay}. */
    boolean replayIsHeld() {
      return startupWait.filter(HELD::contains).isPresent();
    }

    boolean hasBacklog() {
      return received.flatMap(end -> replayed.map(it -> it.bytesBehind(end))).orElse(0L)
          > Ranking.BACKLOG_BYTES;
    }

    /** Replay waits for a delay or for the archive, which a fence cannot end. */
    boolean replayIsBlocked() {
      return startupWait.filter(BLOCKED::contains).isPresent();
    }
  }

  FenceSessions(Supplier<PgConnection> superuser, Supplier<PgConnection> replication) {
    local =
        new KeptConnection(() -> superuser.get().open(PgConnection.SHORT_JOB, STATEMENT_TIMEOUT));
    walSender =
        new KeptConnection(
            () -> replication.get().openReplication(PgConnection.SHORT_JOB, LOGIN_TIMEOUT));
  }

  /** Like {@link #open(Duration, Duration)}, with the short query timeout of a fence. */
  void open(Duration timeout) throws SQLException {
    open(timeout, ANSWER_TIMEOUT);
  }

  /**
   * Opens the sessions that are not open, concurrently.
   *
   * @param queryTimeout the network timeout for later queries
   * @throws KeptConnection.StillOpening if a login exceeds {@code timeout}; it continues in the
   *     background
   */
  void open(Duration timeout, Duration queryTimeout) throws SQLException {
    var until = System.nanoTime() + timeout.toNanos();
    local.begin();
    walSender.begin();
    for (var connection : List.of(local.await(until), walSender.await(until))) {
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(queryTimeout.toMillis()));
    }
  }

  /**
   * Opens the sessions and runs their queries once. That detects dead sessions, and saves up to 20
   * ms for each first execution during a failover.
   */
  void prepare(Duration timeout) throws SQLException {
    try {
      open(timeout);
      var _ = MemberSlots.createOnStandby(local.get(), new TreeSet<>());
      var _ = state(); // also detects if that has ended the session
      var _ = identify();
    } catch (KeptConnection.StillOpening e) {
      throw e;
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /** Transfers the superuser's connection to the caller, for a promotion. */
  Connection takeConnection(Duration timeout) throws SQLException {
    var connection = local.await(System.nanoTime() + timeout.toNanos());
    try (var statement = connection.createStatement()) {
      var timeoutMs = PgConnection.LONG_STATEMENT_TIMEOUT.toMillis();
      statement.execute("SET statement_timeout = " + timeoutMs);
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(timeoutMs));
    } catch (SQLException e) {
      close();
      throw e;
    }
    var _ = local.release();
    walSender.release().ifPresentOrElse(PgConnection::closeLater, walSender::close);
    return connection;
  }

  void resumeReplay() throws SQLException {
    Sql.execute(local.get(), "SELECT pg_wal_replay_resume()");
  }

  void end(RecoveryConflicts conflicts) throws SQLException {
    conflicts.end(local.get());
  }

  State state() throws SQLException {
    try (var statement = local.get().prepareStatement(STATE);
        var row = statement.executeQuery()) {
      row.next();
      return new State(
          row.getBoolean(1),
          row.getBoolean(2),
          number(row, 3).flatMap(ProcessId::of),
          Optional.ofNullable(row.getString(4)),
          number(row, 5),
          Sql.lsn(row, 6),
          Sql.lsn(row, 7));
    }
  }

  /** JDBC reads NULL as 0, which is neither a PID nor a timeline. */
  private static Optional<Integer> number(ResultSet row, int column) throws SQLException {
    return Optional.of(row.getInt(column)).filter(it -> it != 0);
  }

  /** The timeline that is replayed, and the end of what was received or replayed on it. */
  Position identify() throws SQLException {
    try {
      return identifyOnce();
    } catch (SQLException e) {
      if (!ADMIN_SHUTDOWN.equals(e.getSQLState())) {
        throw e;
      }
    }
    // SyncSettingStep may terminate this WAL sender when it changes synchronous_standby_names.
    // Reopen only the replication connection: repeating the fence would double its duration.
    walSender.close();
    open(ANSWER_TIMEOUT);
    return identifyOnce();
  }

  private Position identifyOnce() throws SQLException {
    return ReplicationProtocol.identifySystem(walSender.get()).position();
  }

  @Override
  public void close() {
    local.close();
    walSender.close();
  }
}
