package dev.matriarch.postgres.data;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.file.ArchiveQueue;
import dev.matriarch.postgres.file.OwnedFile;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.IdleReplay;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.MemberSlots;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Promotes the local standby to the timeline that the cluster record names.
 *
 * @param numbers reserves the timeline IDs that are skipped
 * @param slots created first, because standbys connect as soon as they learn of the new leader
 */
public record Promote(
    TimelineNumbers numbers, SortedSet<String> slots, Optional<Required> required) {
  private static final Duration POLL_EVERY = Duration.ofMillis(25);

  private static final String PROMOTE =
      "SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote(false)::text END";
  private static final String WAL_FILE = "SELECT pg_walfile_name(pg_current_wal_lsn())";

  /**
   * The WAL that must be replayed before the promotion is requested. From then on PostgreSQL takes
   * any unreadable record for the end of the WAL.
   *
   * @param conf in which a replay delay is turned off
   */
  public record Required(Position end, PgConf conf) {
    /** Why replay cannot get there, according to the files. */
    Optional<String> shortfall() {
      try {
        return Optional.of(new WalFiles(conf.dataDir()).end(Optional.empty()).position())
            .filter(it -> it.compareTo(end) < 0)
            .map(
                it -> "the WAL ends at %s, but this member was elected with %s".formatted(it, end));
      } catch (IOException e) {
        return Optional.of("could not read the WAL: " + e.getMessage());
      }
    }
  }

  public Promote(TimelineNumbers numbers, SortedSet<String> slots) {
    this(numbers, slots, Optional.empty());
  }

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
    var replay = new ReplayWait(numbers.dataDir(), connection, standstill);
    var asked = false;
    try {
      // Create the slots first: a standby that finds none retries only much later. A failure is
      // ignored here, because slot maintenance notices and reports a missing slot.
      var _ = MemberSlots.createOnStandby(connection, slots);
      var missing =
          required.isPresent() ? replay.untilReplayed(required.get()) : Optional.<String>empty();
      if (missing.isPresent()) {
        return new Result.NotPromoted(missing.get());
      }
      if (numbers.reserve(newest, wanted) instanceof Outcome.Failed(var reason)) {
        return new Result.NotPromoted(reason);
      }
      asked = true;
      var obstacle = signal(connection);
      if (obstacle.isPresent()) {
        return giveUp(obstacle.get());
      }
      return awaitPrimary(replay, wanted, startedAt);
    } catch (SQLException e) {
      return asked ? new Result.Pending(e.toString()) : giveUp(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.Pending("cancelled");
    }
  }

  /**
   * Promotes a standby that accepts no connections before its promotion. Slot maintenance creates
   * the slots afterward.
   *
   * @param timeout for the promotion, once all WAL has been replayed
   */
  public Result runWithoutSession(
      PgConnection superuser, int newest, int wanted, Duration timeout) {
    var startedAt = System.nanoTime();
    try {
      var postmaster = RunningPostmaster.find(numbers.dataDir()).map(RunningPostmaster::process);
      if (postmaster.isEmpty()) {
        return new Result.NotPromoted("PostgreSQL is not running");
      }
      var obstacle =
          awaitIdleReplay(postmaster.get(), timeout)
              .or(() -> required.flatMap(Required::shortfall));
      if (obstacle.isPresent()) {
        return new Result.NotPromoted(obstacle.get());
      }
      if (numbers.reserve(newest, wanted) instanceof Outcome.Failed(var reason)) {
        return new Result.NotPromoted(reason);
      }
      skipPartialSegment();
      // This is what pg_ctl promote does.
      OwnedFile.replace(numbers.dataDir().resolve("promote"), new byte[0], numbers.dataDir());
      postmaster.get().signal(PosixCalls.SIGUSR1);
      try (var connection = awaitSession(superuser, timeout)) {
        return awaitPrimary(
            new ReplayWait(numbers.dataDir(), connection, timeout), wanted, startedAt);
      }
    } catch (SQLException | IOException e) {
      return new Result.Pending(e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result.Pending("cancelled");
    }
  }

  /**
   * With {@code summarize_wal}, PostgreSQL queues the old timeline's partial segment only once it
   * is summarized (xlog.c, CleanupAfterArchiveRecovery). A standby without connections has no
   * summarizer, and would exit after a minute. The new timeline's first segment has the same WAL.
   */
  private void skipPartialSegment() throws IOException {
    var dataDir = numbers.dataDir();
    var control = ControlFile.read(dataDir);
    if (control.isPresent() && Files.isDirectory(dataDir.resolve("pg_wal/summaries"))) {
      var end = new WalFiles(dataDir).end(required.map(Required::end)).position();
      new ArchiveQueue(dataDir)
          .markArchived(
              WalName.segment(end.timeline(), end.lsn().bytes(), control.get().walSegmentBytes()));
    }
  }

  private Optional<String> awaitIdleReplay(ProcessId postmaster, Duration standstill)
      throws InterruptedException {
    var replay = new StallDetector<String>(standstill);
    var segment = "";
    // Without a required position, the promotion itself may end a delay or the search for more WAL.
    if (required.isPresent()
        && required.get().conf().set(Tags.DELAY, "0") instanceof PgConf.Result.Written(var changed)
        && changed) {
      ServerProcesses.startup(postmaster).ifPresent(it -> it.signal(PosixCalls.SIGHUP));
    }
    while (required.isPresent() && !IdleReplay.isReached(postmaster)) {
      // A process that opens and closes the same segment makes no progress.
      segment = IdleReplay.segment(postmaster).orElse(segment);
      replay.observe(segment, System.nanoTime());
      if (!postmaster.alive() || replay.isStalled(System.nanoTime())) {
        return Optional.of("WAL replay has stopped before the end of the WAL");
      }
      Thread.sleep(POLL_EVERY);
    }
    return Optional.empty();
  }

  private static Connection awaitSession(PgConnection superuser, Duration timeout)
      throws SQLException, InterruptedException {
    var until = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return superuser.open(PgConnection.SHORT_JOB, PgConnection.LONG_STATEMENT_TIMEOUT);
      } catch (SQLException e) {
        if (!acceptsNoConnections(e) || System.nanoTime() - until > 0) {
          throw e;
        }
      }
      Thread.sleep(POLL_EVERY);
    }
  }

  /** SQLSTATE {@code cannot_connect_now}. */
  public static boolean acceptsNoConnections(SQLException failure) {
    return Objects.equals(failure.getSQLState(), "57P03");
  }

  private Result awaitPrimary(ReplayWait replay, int wanted, long startedAt)
      throws SQLException, InterruptedException {
    var stuck = replay.untilRecoveryEnds();
    return stuck.isPresent()
        ? new Result.Pending(stuck.get())
        : verify(replay.connection(), wanted, Duration.ofNanos(System.nanoTime() - startedAt));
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
    ReplayWait.rehearse(connection);
    Sql.execute(connection, "EXPLAIN " + PROMOTE);
    Sql.execute(connection, "EXPLAIN " + WAL_FILE);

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
