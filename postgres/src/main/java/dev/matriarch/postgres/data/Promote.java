package dev.matriarch.postgres.data;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Promotes the local standby to the timeline that the cluster record names.
 *
 * @param numbers reserves the timeline IDs that are skipped
 * @param slots created first, because standbys connect as soon as they learn of the new leader
 */
public record Promote(TimelineNumbers numbers, SortedSet<String> slots) {
  private static final Logger LOG = LoggerFactory.getLogger(Promote.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(5);
  private static final Duration WAKE_EVERY = Duration.ofMillis(25);
  private static final Duration LOG_EVERY = Duration.ofSeconds(10);

  /** Short queries have ended by then, and so has the replay of most promotions. */
  private static final Duration CONFLICT_GRACE = Duration.ofMillis(200);

  /**
   * PostgreSQL names the sessions that block replay only for locks, and only in pg_locks. For other
   * conflicts all that could be the cause are terminated; a cancel would not end an idle
   * transaction.
   */
  private static final String END_CONFLICTS =
      """
      SELECT a.pid, s.wait_event, pg_terminate_backend(a.pid)
        FROM pg_stat_get_activity(NULL) s, pg_stat_get_activity(NULL) a
       WHERE s.backend_type = 'startup' AND a.backend_type = 'client backend'
         AND a.pid <> pg_backend_pid()
         AND CASE WHEN s.wait_event_type = 'Lock'
                    THEN a.pid IN (
                      SELECT h.pid FROM pg_locks w JOIN pg_locks h USING (database, relation)
                       WHERE w.mode = 'AccessExclusiveLock' AND NOT w.granted AND h.granted)
                  WHEN s.wait_event = 'RecoveryConflictSnapshot' THEN a.backend_xmin IS NOT NULL
                  WHEN s.wait_event IN ('RecoveryConflictTablespace', 'BufferPin', 'BufferCleanup')
                    THEN a.xact_start IS NOT NULL END\
      """;

  private static final String PROMOTE =
      "SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote(false)::text END";
  private static final String WAL_FILE = "SELECT pg_walfile_name(pg_current_wal_lsn())";
  private static final String REPLAYED =
      "SELECT CASE WHEN pg_is_in_recovery() THEN coalesce(pg_last_wal_replay_lsn(), '0/0') END";

  /**
   * The result of a promotion.
   *
   * <p>After {@link Pending} PostgreSQL may still become a primary, and after {@link WrongTimeline}
   * it is one. In both cases it must be stopped before another member is elected.
   */
  public sealed interface Result {
    record Promoted(int timeline, Duration took) implements Result {}

    /** The promotion was not triggered. */
    record NotPromoted(String why) implements Result {}

    record Pending(String why) implements Result {}

    record WrongTimeline(String why) implements Result {}
  }

  /**
   * Promotes, and waits until the server accepts writes or the attempt has failed.
   *
   * @param connection to the local PostgreSQL as superuser; it stays open through the promotion
   * @param newest the current timeline
   * @param wanted the new timeline
   * @param standstill how long replay may stall. All received WAL is replayed first, without a time
   *     limit as long as it advances
   */
  public Result run(Connection connection, int newest, int wanted, Duration standstill) {
    var startedAt = System.nanoTime();
    if (numbers.reserve(newest, wanted) instanceof Outcome.Failed(var reason)) {
      return new Result.NotPromoted(reason);
    }
    var asked = false;
    try {
      // Create the slots first: a standby that finds none retries only much later. A failure is
      // ignored here, because slot maintenance notices and reports a missing slot.
      var _ = MemberSlots.createOnStandby(connection, slots);
      asked = true;
      var obstacle = signal(connection);
      if (obstacle.isPresent()) {
        return giveUp(obstacle.get());
      }
      var stuck = awaitEnd(connection, standstill);
      return stuck.isPresent()
          ? new Result.Pending(stuck.get())
          : verify(connection, wanted, Duration.ofNanos(System.nanoTime() - startedAt));
    } catch (SQLException e) {
      return asked ? new Result.Pending(e.toString()) : giveUp(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.Pending("cancelled");
    }
  }

  /** Waits for the end of recovery; returns the failure if replay stalls. */
  private Optional<String> awaitEnd(Connection connection, Duration standstill)
      throws SQLException, InterruptedException {
    var replay = new StallDetector<Lsn>(standstill);
    var wokenAt = System.nanoTime();
    var loggedAt = wokenAt;
    var graceEnd = wokenAt + CONFLICT_GRACE.toNanos();
    var terminated = new HashSet<String>();
    for (var at = replayed(connection); at.isPresent(); at = replayed(connection)) {
      var now = System.nanoTime();
      replay.observe(at.get(), now);
      if (replay.isStalled(now)) {
        return Optional.of(
            "WAL replay has been stalled at %s for %s".formatted(at.get(), standstill));
      }
      if (now - wokenAt > WAKE_EVERY.toNanos()) {
        if (now - graceEnd > 0) {
          endConflicts(connection, terminated);
        }
        wakeStartup();
        wokenAt = now;
      }
      if (now - loggedAt > LOG_EVERY.toNanos()) {
        LOG.info("promotion is waiting for the replay of received WAL, now at {}", at.get());
        loggedAt = now;
      }
      Thread.sleep(POLL_EVERY);
    }
    return Optional.empty();
  }

  /** The cluster accepts no writes while replay waits for {@code max_standby_streaming_delay}. */
  private static void endConflicts(Connection connection, Set<String> terminated) {
    try {
      for (var row : Sql.rows(connection, END_CONFLICTS, Sql::columns)) {
        if (terminated.add(row.get(0))) {
          LOG.info(
              "terminated process {}: a recovery conflict ({}) was delaying the promotion",
              row.get(0),
              row.get(1));
        }
      }
    } catch (SQLException e) {
      LOG.debug("could not terminate the sessions that block WAL replay", e);
    }
  }

  /**
   * Wakes the startup process again. If the promotion request arrives while it tries to reach its
   * upstream, it first sleeps for up to {@code wal_retrieve_retry_interval}.
   */
  private void wakeStartup() {
    RunningPostmaster.find(numbers.dataDir())
        .ifPresent(it -> {
          ServerProcesses.wakeReplay(it.process());
          ServerProcesses.endSlotSync(it.process());
        });
  }

  private Result verify(Connection connection, int wanted, Duration took) throws SQLException {
    var file = Sql.row(connection, WAL_FILE, row -> row.getString(1));
    var timeline = Integer.parseInt(file.substring(0, 8), 16);
    if (timeline != wanted) {
      return new Result.WrongTimeline(
          "PostgreSQL is on timeline %d, expected %d".formatted(timeline, wanted));
    }
    try {
      numbers.keep();
    } catch (IOException e) {
      // Harmless: the list names the target timeline, so a later cleanup sees that the promotion
      // happened.
    }
    return new Result.Promoted(wanted, took);
  }

  private Result giveUp(String why) {
    return switch (numbers.clear()) {
      case Outcome.Done _ -> new Result.NotPromoted(why);
      case Outcome.Failed(var reason) -> new Result.NotPromoted(why + "; " + reason);
    };
  }

  /**
   * Runs the queries of a promotion without promoting. EXPLAIN checks the privileges on the
   * functions of a statement, and does not call them.
   *
   * @return what failed
   */
  public static Optional<String> rehearse(Connection connection) throws SQLException {
    var _ = replayed(connection);
    Sql.execute(connection, "EXPLAIN " + PROMOTE);
    Sql.execute(connection, "EXPLAIN " + WAL_FILE);
    Sql.execute(connection, "EXPLAIN " + END_CONFLICTS);
    if (MemberSlots.createOnStandby(connection, new TreeSet<>())
        instanceof Outcome.Failed(var reason)) {
      return Optional.of(reason);
    }
    // For CHECKPOINT and pg_terminate_backend, which follow a promotion.
    return Sql.value(
            connection,
            "SELECT rolname FROM pg_roles WHERE rolname = current_user AND NOT rolsuper")
        .map("role \"%s\" is not a superuser"::formatted);
  }

  /** The replay position; empty once recovery has ended. */
  private static Optional<Lsn> replayed(Connection connection) throws SQLException {
    return Sql.value(connection, REPLAYED).map(Lsn::parse);
  }

  /** Calls {@code pg_promote()}; returns the failure, if any. */
  private static Optional<String> signal(Connection connection) throws SQLException {
    var signalled = Sql.value(connection, PROMOTE);
    return signalled.isEmpty()
        ? Optional.of("PostgreSQL is not in recovery")
        : signalled
            .filter(it -> !it.equals("true"))
            .map(_ -> "pg_promote() could not signal the postmaster");
  }
}
