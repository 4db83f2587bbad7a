package dev.matriarch.actors.operation;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.postgres.process.IdleReplay;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.backup.RepositorySpeed;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.WalName;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.status.server.Rebuilding;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Follows the replay of a restored backup until the member is as current as a clone. That is part
 * of the operation, so the member is neither a candidate nor a synchronous standby meanwhile, and
 * gets no clients. An instance serves once.
 */
final class RestoredReplay {
  /** For WAL that comes from the leader. The ordinary rules then find and report the cause. */
  private static final Duration STREAM_PATIENCE = Duration.ofSeconds(5);

  private static final Duration ASK_EVERY = Duration.ofMillis(500);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);

  private final PostgresHost host;
  private final RepositoryRestore.Result.Restored restored;
  private final SourceWatch watch;
  private final CountDownLatch isOver = new CountDownLatch(1);
  private volatile boolean hasStarted;

  // Only the thread that watches uses these.
  private RepositorySpeed speed;
  private Duration askAt = Duration.ZERO;
  private Optional<String> givenUp = Optional.empty();

  /**
   * @param began when the restore began
   * @param watching makes the watch, which polls its argument for a reason to cancel
   */
  RestoredReplay(
      PostgresHost host,
      RepositoryRestore.Result.Restored restored,
      Duration began,
      Function<Supplier<Optional<String>>, SourceWatch> watching) {
    this.host = host;
    this.restored = restored;
    speed = RepositorySpeed.of(began, HostClock.now());
    watch = watching.apply(this::obstacle);
  }

  /**
   * Blocks, and returns the result of {@code start}.
   *
   * @param replays asked after the start: whether the server has an upstream, and no delay
   */
  Outcome run(Supplier<Outcome> start, BooleanSupplier replays) {
    var started =
        watch.during(() -> {
          var outcome = start.get();
          hasStarted = outcome instanceof Outcome.Done;
          if (hasStarted && replays.getAsBoolean()) {
            await();
          }
          return outcome;
        });
    if (watch.ended().isEmpty() && started instanceof Outcome.Failed(var reason)) {
      givenUp = Optional.of(reason);
    }
    return started;
  }

  /** Why the restored data is of no use. */
  Optional<String> failure() {
    return givenUp;
  }

  private void await() {
    try {
      isOver.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<String> obstacle() {
    if (isOver.getCount() == 0) {
      return Optional.empty();
    }
    var now = HostClock.now();
    var mustRun = hasStarted;
    var server = RunningPostmaster.find(host.dataDir());
    if (mustRun && server.isEmpty()) {
      givenUp = Optional.of("PostgreSQL exited while it replayed the WAL; its log has the reason");
      return givenUp;
    }
    speed = speed.after(restored.start().bytesBehind(position(server, now)), now);
    var replayed = speed.last().bytes();
    var total = restored.start().bytesBehind(restored.leaderEnd());
    var backup = restored.backup();
    watch.report(
        new Rebuilding.Amount(
            Math.min(replayed, total),
            total,
            new Rebuilding.Restore(backup.summary().label(), true)));
    var toFetch = archived() - replayed;
    if (toFetch >= restored.segmentBytes()) {
      givenUp =
          speed
              .delay(toFetch, backup.bytes(), now)
              .map("could not replay the WAL archive: "::concat);
    } else if (replayed >= total || speed.idleFor(now).compareTo(STREAM_PATIENCE) >= 0) {
      isOver.countDown();
    }
    return givenUp;
  }

  /** The bytes of WAL that only the repository has. */
  private long archived() {
    return host.resources()
        .feed()
        .get()
        .flatMap(it -> it.range().ends().values().stream().max(Lsn::compareTo))
        .map(restored.start()::bytesBehind)
        .orElse(0L);
  }

  /**
   * A session shows the exact position, but there is none until the data is consistent, and has the
   * current password.
   */
  private Lsn position(Optional<RunningPostmaster> server, Duration now) {
    var open =
        server
            .flatMap(it -> IdleReplay.segment(it.process()))
            .map(it -> new Lsn(WalName.start(it, restored.segmentBytes()) + 1))
            .orElse(Lsn.ZERO);
    var isNearEnd = open.bytesBehind(restored.leaderEnd()) <= restored.segmentBytes();
    if (!hasStarted
        || (now.compareTo(askAt) < 0 && !isNearEnd)
        || !ControlFile.hasPassedBackupEnd(host.dataDir())) {
      return open;
    }
    askAt = now.plus(ASK_EVERY);
    try (var connection = host.local().open(PgConnection.SHORT_JOB, QUERY_TIMEOUT)) {
      return Sql.value(connection, "SELECT pg_last_wal_replay_lsn()")
          .map(Lsn::parse)
          .filter(it -> it.compareTo(open) > 0)
          .orElse(open);
    } catch (SQLException _) {
      return open;
    }
  }
}
