package dev.matriarch.postgres.data;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.ArchiveCommands;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.RecoveryConflicts;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for WAL replay on a standby that is to become the primary, and ends what delays it.
 *
 * @param standstill how long replay may stall; there is no limit as long as it advances
 */
record ReplayWait(Path dataDir, Connection connection, Duration standstill) {
  private static final Logger LOG = LoggerFactory.getLogger(Promote.class);
  private static final Duration POLL_EVERY = Duration.ofMillis(5);
  private static final Duration WAKE_EVERY = Duration.ofMillis(25);
  private static final Duration LOG_EVERY = Duration.ofSeconds(10);

  /** Short queries have ended by then, and so has the replay of most promotions. */
  private static final Duration CONFLICT_GRACE = Duration.ofMillis(200);

  private static final String REPLAYED =
      "SELECT CASE WHEN pg_is_in_recovery() THEN coalesce(pg_last_wal_replay_lsn(), '0/0') END";
  private static final String WAIT_EVENT =
      "SELECT wait_event FROM pg_stat_get_activity(NULL) WHERE backend_type = 'startup'";

  /** Runs while replay is late; returns why the wait is hopeless. */
  private interface Remedy {
    Optional<String> apply() throws SQLException;
  }

  /** Returns the failure if replay stalls. */
  Optional<String> untilRecoveryEnds() throws SQLException, InterruptedException {
    return until(_ -> false, this::releaseBarrier);
  }

  /** From PostgreSQL 19 on, recovery ends only after every server process has responded. */
  private Optional<String> releaseBarrier() throws SQLException {
    if (Sql.value(connection, WAIT_EVENT).equals(Optional.of("ProcSignalBarrier"))) {
      RunningPostmaster.find(dataDir)
          .ifPresent(it -> ArchiveCommands.cancelAtBarrier(it.process()));
    }
    return Optional.empty();
  }

  /** Returns the failure if replay stalls, or the WAL ends too early. */
  Optional<String> untilReplayed(Promote.Required required)
      throws SQLException, InterruptedException {
    return until(it -> it.compareTo(required.end().lsn()) >= 0, () -> release(required));
  }

  /** A promotion would end a pause or a delay by itself, but must not be requested yet. */
  private Optional<String> release(Promote.Required required) throws SQLException {
    switch (Sql.value(connection, WAIT_EVENT).orElse("")) {
      case "RecoveryPause" -> Sql.execute(connection, "SELECT pg_wal_replay_resume()");
      case "RecoveryApplyDelay" -> {
        if (required.conf().set(Tags.DELAY, "0") instanceof PgConf.Result.NotWritten(var why)) {
          return Optional.of(why);
        }
      }
      case "RecoveryRetrieveRetryInterval", "RecoveryWalStream" -> {
        return required.shortfall();
      }
      default -> {}
    }
    return Optional.empty();
  }

  private Optional<String> until(Predicate<Lsn> isFarEnough, Remedy remedy)
      throws SQLException, InterruptedException {
    var replay = new StallDetector<Lsn>(standstill);
    var wokenAt = System.nanoTime();
    var loggedAt = wokenAt;
    var graceEnd = wokenAt + CONFLICT_GRACE.toNanos();
    var conflicts = new RecoveryConflicts();
    for (var at = replayed(connection);
        at.isPresent() && !isFarEnough.test(at.get());
        at = replayed(connection)) {
      var now = System.nanoTime();
      replay.observe(at.get(), now);
      if (replay.isStalled(now)) {
        return Optional.of(
            "WAL replay has been stalled at %s for %s".formatted(at.get(), standstill));
      }
      if (now - wokenAt > WAKE_EVERY.toNanos()) {
        if (now - graceEnd > 0) {
          conflicts.end(connection);
          var hopeless = remedy.apply();
          if (hopeless.isPresent()) {
            return hopeless;
          }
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

  /**
   * Wakes the startup process, which also reloads its configuration. If the promotion request
   * arrives while it tries to reach its upstream, it first sleeps for up to {@code
   * wal_retrieve_retry_interval}.
   */
  private void wakeStartup() {
    RunningPostmaster.find(dataDir)
        .ifPresent(it -> {
          ServerProcesses.wakeReplay(it.process());
          ServerProcesses.releasePromotion(it.process());
        });
  }

  /** Checks the privileges for the queries. */
  static void rehearse(Connection connection) throws SQLException {
    var _ = replayed(connection);
    RecoveryConflicts.rehearse(connection);
  }

  /** The replay position; empty once recovery has ended. */
  private static Optional<Lsn> replayed(Connection connection) throws SQLException {
    return Sql.value(connection, REPLAYED).map(Lsn::parse);
  }
}
