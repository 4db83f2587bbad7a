package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.connection.KeptConnection;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.postgres.sql.ReplicationProtocol;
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
 * The two connections by which a fence is watched: a superuser's, and one of the replication
 * protocol, which alone knows the exact position. They are kept open, since logging in takes longer
 * than the fence itself. For one thread at a time.
 */
final class FenceSessions implements AutoCloseable {
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(1);

  /** For each answer of a server until a session is open. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(3);

  /** {@code admin_shutdown}: somebody has terminated the session. */
  private static final String ENDED_BY_ORDER = "57P01";

  /** Looks take less than a millisecond; whoever watches a fence has a few hundred of them. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofMillis(300);

  /** The processes are looked through once: it is asked hundreds of times a second. */
  private static final String STATE =
      """
      SELECT pg_is_in_recovery(),
             current_setting('primary_conninfo') = '' AND current_setting('restore_command') = '',
             a.startup, a.startup_wait, a.receiver,
             pg_last_wal_receive_lsn()::text,
             pg_last_wal_replay_lsn()::text,
             CASE WHEN r.pid IS NOT NULL THEN r.received_tli END,
             CASE WHEN r.status = 'streaming' THEN r.flushed_lsn::text END
        FROM (SELECT max(pid) FILTER (WHERE backend_type = 'startup') AS startup,
                     max(wait_event) FILTER (WHERE backend_type = 'startup') AS startup_wait,
                     max(pid) FILTER (WHERE backend_type = 'walreceiver') AS receiver
                FROM pg_stat_get_activity(NULL)) a
        LEFT JOIN pg_stat_get_wal_receiver() r ON true\
      """;

  private final KeptConnection local;
  private final KeptConnection walSender;

  /**
   * One look at a server.
   *
   * @param sourcesEmpty a session sees neither an upstream nor a command for an archive
   * @param startup the process that replays
   * @param startupWait the wait event of the process that replays
   * @param receiver the process number of a WAL receiver that has registered itself
   * @param received the end of what was streamed since the start
   * @param receivedTimeline of what the receiver that runs has written
   * @param streamed how far a receiver that streams has written
   */
  record State(
      boolean inRecovery,
      boolean sourcesEmpty,
      Optional<ProcessId> startup,
      Optional<String> startupWait,
      Optional<Integer> receiver,
      Optional<Lsn> received,
      Optional<Lsn> replayed,
      Optional<Integer> receivedTimeline,
      Optional<Lsn> streamed) {
    private static final String IDLE = "RecoveryRetrieveRetryInterval";
    private static final String PAUSED = "RecoveryPause";
    private static final Set<String> HELD = Set.of("RecoveryApplyDelay", PAUSED);
    private static final Set<String> BLOCKED =
        Set.of(
            "RecoveryConflictSnapshot",
            "RecoveryConflictTablespace",
            "BufferPin",
            "relation",
            "RestoreCommand");

    /** Replay is at the end of what is on disk, and waits before it looks for more. */
    boolean startupIsIdle() {
      return startupWait.filter(IDLE::equals).isPresent();
    }

    /** Nothing was streamed that is not replayed. What is left may be half a record. */
    boolean allReplayed() {
      return received.isEmpty()
          || replayed.filter(it -> it.compareTo(received.get()) >= 0).isPresent();
    }

    boolean replayIsPaused() {
      return startupWait.filter(PAUSED::equals).isPresent();
    }

    /** Replay waits for something that need not come soon: a delay, or an operator. */
    boolean replayIsHeld() {
      return startupWait.filter(HELD::contains).isPresent();
    }

    /** Replay is held, or waits for a conflicting query or for the archive. */
    boolean replayIsBlocked() {
      return replayIsHeld() || startupWait.filter(BLOCKED::contains).isPresent();
    }
  }

  FenceSessions(Supplier<PgConnection> superuser, Supplier<PgConnection> replication) {
    local =
        new KeptConnection(() -> superuser.get().open(PgConnection.SHORT_JOB, STATEMENT_TIMEOUT));
    walSender =
        new KeptConnection(
            () -> replication.get().openReplication(PgConnection.SHORT_JOB, LOGIN_TIMEOUT));
  }

  /** As {@link #open(Duration, Duration)}, for whoever watches a fence and has no time. */
  void open(Duration timeout) throws SQLException {
    open(timeout, ANSWER_TIMEOUT);
  }

  /**
   * Opens what is not open, after an error also what was; both at a time.
   *
   * @param answers how long any answer may take from now on
   * @throws KeptConnection.StillOpening if a login takes longer than {@code timeout}, and goes on
   */
  void open(Duration timeout, Duration answers) throws SQLException {
    var until = System.nanoTime() + timeout.toNanos();
    local.begin();
    walSender.begin();
    for (var connection : List.of(local.await(until), walSender.await(until))) {
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(answers.toMillis()));
    }
  }

  /**
   * Opens them, and asks something on each, so that none is found to be dead later. What a session
   * asks for the first time takes the server up to 20 ms, for which clients would wait.
   */
  void prepare(Duration timeout) throws SQLException {
    try {
      open(timeout);
      var _ = MemberSlots.createOnStandby(local.get(), new TreeSet<>());
      var _ = state(); // also tells whether that has ended the session
      var _ = identify();
    } catch (KeptConnection.StillOpening e) {
      throw e;
    } catch (SQLException e) {
      close();
      throw e;
    }
  }

  /** The superuser's connection, for a promotion: it is the caller's from now on. */
  Connection handOver(Duration timeout) throws SQLException {
    var connection = local.await(System.nanoTime() + timeout.toNanos());
    try (var statement = connection.createStatement()) {
      var patience = PgConnection.LONG_STATEMENT_TIMEOUT.toMillis();
      statement.execute("SET statement_timeout = " + patience);
      connection.setNetworkTimeout(Runnable::run, Math.toIntExact(patience));
    } catch (SQLException e) {
      close();
      throw e;
    }
    var _ = local.release();
    walSender.release().ifPresentOrElse(PgConnection::closeLater, walSender::close);
    return connection;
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
          Sql.lsn(row, 7),
          number(row, 8),
          Sql.lsn(row, 9));
    }
  }

  /** A NULL reads as 0, which is no process and no timeline. */
  private static Optional<Integer> number(ResultSet row, int column) throws SQLException {
    return Optional.of(row.getInt(column)).filter(it -> it != 0);
  }

  /** The timeline that is replayed, and the end of what was received or replayed on it. */
  Position identify() throws SQLException {
    try {
      return identifyOnce();
    } catch (SQLException e) {
      if (!ENDED_BY_ORDER.equals(e.getSQLState())) {
        throw e;
      }
    }
    // A new setting of whom commits wait for ends all walsenders (SettingStep). To begin
    // the whole fence anew for that would take as long again.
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
