package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.fence.FenceInPlace.Attempt;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts the local PostgreSQL off from all WAL sources, and reports the end of its WAL.
 *
 * <p>After {@link Result.Fenced} the server receives and confirms no WAL until a new upstream is
 * configured. The steps are:
 *
 * <ol>
 *   <li>Write empty {@code primary_conninfo} and {@code restore_command}. This comes first, so that
 *       a server that restarts for any reason starts fenced.
 *   <li>Try {@link FenceInPlace}.
 *   <li>If that fails, as it does on a primary, stop the server, run {@link WalRepair}, and start
 *       it as a standby.
 * </ol>
 *
 * <p>A fence is never left half done: it runs on a thread of its own. An interrupt of the caller
 * cancels it before the first change, and later only shortens the wait for the position.
 *
 * <p>Only one operation may use it at a time.
 *
 * <p>For example, a standby has received WAL up to 120, and has replayed 100 when the fence begins.
 * Its WAL receiver is terminated, and replay reaches 118, where the last complete record ends. The
 * result is 118: no commit was acknowledged for the partial record after it.
 */
public final class StandbyFence implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyFence.class);
  static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);
  private static final String UNREPAIRED = "it has a timeline without any WAL record";

  /**
   * The files and logins of the local PostgreSQL.
   *
   * @param superuser evaluated at each login, because a reload can change it
   * @param replication the same for the replication role
   */
  public record Target(
      Path dataDir,
      PgConf conf,
      TimelineNumbers numbers,
      RebuildMark mark,
      Supplier<PgConnection> superuser,
      Supplier<PgConnection> replication) {}

  /**
   * The time limits of the steps.
   *
   * @param inPlace for fencing the running server, which is then stopped
   * @param stop for the shutdown; remaining processes are then killed
   * @param replay for replay after a start; the position then comes from the files
   */
  public record Limits(Duration inPlace, Duration stop, Duration replay) {
    public static final Limits DEFAULT =
        new Limits(Duration.ofMillis(200), Duration.ofMillis(500), Duration.ofSeconds(30));
  }

  /** How the server was fenced. */
  public enum How {
    /** It kept running. */
    IN_PLACE,
    /** It was stopped in immediate mode and restarted. */
    BY_STOP,
    /** It was not running, and was started. */
    BY_START
  }

  /** The outcome of a fence. */
  public sealed interface Result {
    /**
     * The server receives no more WAL.
     *
     * @param position the end of the last complete record that a restart would reach; it has
     *     confirmed no later commit
     * @param atRecordBoundary whether no partial record was received after that position
     * @param detail for the log: why it was not fenced in place
     */
    record Fenced(
        Position position, boolean atRecordBoundary, How how, String detail, Duration took)
        implements Result {}

    /**
     * The server receives no more WAL, but its position is unknown: the wait was canceled, or it
     * does not start, or has incomplete data. Fencing again only repeats the attempt to read the
     * position.
     */
    record WithoutPosition(String why, Duration took) implements Result {}

    /** The server may still receive WAL: it was left unchanged, or could not be stopped. */
    record NotFenced(String why) implements Result {}
  }

  /**
   * A server that has had no WAL source since it started.
   *
   * @param configuration the identity of its configuration file, which changes with every write
   * @param why why it had to be started
   */
  private record Isolated(Guardian guardian, Object configuration, How how, String why) {}

  private final Target target;
  private final Supplier<PgStart> start;
  private final Consumer<Guardian> onGuardian;
  private final PgConf conf;
  private final FenceSessions sessions;
  private final WalFiles files;
  private @Nullable Isolated isolated;
  private boolean warmedUp;

  /**
   * Creates the fence without accessing the server.
   *
   * @param start evaluated when the server has to be started
   * @param onGuardian receives the guardian as soon as a server is starting
   */
  public StandbyFence(Target target, Supplier<PgStart> start, Consumer<Guardian> onGuardian) {
    this.target = target;
    this.start = start;
    this.onGuardian = onGuardian;
    this.conf = target.conf;
    this.files = new WalFiles(target.dataDir);
    this.sessions = new FenceSessions(target.superuser, target.replication);
  }

  /**
   * Opens the fence's sessions in advance, so that a failover does not wait for logins. Call it
   * periodically while the standby streams. One session counts toward {@code max_wal_senders}; a
   * promotion closes both.
   *
   * @return whether they are open
   */
  public boolean prepare() {
    try {
      prepareOnce();
      return true;
    } catch (SQLException e) {
      // The cached sessions may belong to an earlier postmaster. Retry once.
    }
    try {
      prepareOnce();
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  private void prepareOnce() throws SQLException {
    sessions.prepare(CONNECT_TIMEOUT);
    warmUp();
  }

  /** Warms up the code once. Its first run would otherwise double the duration of a fence. */
  private void warmUp() throws SQLException {
    if (!warmedUp) {
      warmedUp = true;
      RunningPostmaster.find(target.dataDir).ifPresent(it -> FenceInPlace.warmUp(it));
      var state = sessions.state();
      if (state.inRecovery() && state.received().isPresent() && state.allReplayed()) {
        var _ = Measurement.whenIdle(sessions, state, files);
      }
    }
  }

  /**
   * Transfers the superuser's connection for a promotion. On a busy host a new login would take
   * longer than the promotion.
   *
   * @return the connection, which the caller must close; empty if there is none
   */
  public Optional<Connection> takeConnection() {
    try {
      return Optional.of(sessions.takeConnection(CONNECT_TIMEOUT));
    } catch (SQLException e) {
      // The cached session may belong to an earlier postmaster. Retry once.
    }
    try {
      return Optional.of(sessions.takeConnection(CONNECT_TIMEOUT));
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  /** Fences the server, whatever its state. */
  public Result fence(Limits limits) {
    return Thread.currentThread().isInterrupted()
        ? new Result.NotFenced("canceled before anything was changed")
        : fenceAnyway(limits);
  }

  /** Runs the {@link FollowRepair} that the running standby needs, if any. */
  public Outcome prepareToFollow(
      Limits limits, Optional<Position> replayed, Optional<ClusterRecord> record) {
    return FollowRepair.needed(target.dataDir, replayed, record)
        .map(it -> it.run(this, limits))
        .orElseGet(() -> new Outcome.Done("no repair required"));
  }

  /** Like {@link #fence}, but a pending interrupt does not cancel it. */
  Result fenceAnyway(Limits limits) {
    var began = System.nanoTime();
    var cancelled = new AtomicBoolean();
    var ended = new CompletableFuture<Result>();
    BlockingWork.start(
        "fence",
        () -> run(limits, began, cancelled),
        ended::complete,
        ended::completeExceptionally);
    try {
      while (true) {
        try {
          return ended.get();
        } catch (InterruptedException e) {
          cancelled.set(true);
        }
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("fencing failed unexpectedly", e.getCause());
    } finally {
      if (cancelled.get()) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private Result run(Limits limits, long began, AtomicBoolean cancelled) {
    var running = RunningPostmaster.find(target.dataDir);
    var rebuilding = target.mark.isSet();
    if (rebuilding && running.isEmpty()) {
      return noData(began);
    }
    switch (conf.redirect("")) {
      case PgConf.Result.NotWritten(var reason) -> {
        return new Result.NotFenced(reason);
      }
      case PgConf.Result.Written(var changed) -> {
        if (changed) {
          isolated = null;
        }
      }
    }
    var known = isolated;
    if (!rebuilding
        && known != null
        && known.guardian.postmaster().alive()
        && known.configuration.equals(configuration())) {
      return awaitPosition(known, limits, began, cancelled);
    }
    if (running.isEmpty()) {
      var why = "PostgreSQL was not running";
      return started(How.BY_START, why, limits, began, cancelled);
    }
    var attempt = new FenceInPlace(running.get(), sessions, files).run(limits.inPlace);
    return switch (attempt) {
      case Attempt.Fenced(var end) ->
          rebuilding ? noData(began) : fenced(end, How.IN_PLACE, "", began);
      case Attempt.NeedsStop(var why) -> restarted(why, limits, began, cancelled);
    };
  }

  private Result restarted(String why, Limits limits, long began, AtomicBoolean cancelled) {
    LOG.warn("stopping PostgreSQL, because it could not be fenced while running: {}", why);
    sessions.close();
    var stop = new PgStop(target.dataDir, PgStop.Mode.IMMEDIATE, limits.stop).run();
    if (stop instanceof Outcome.Failed(var reason)) {
      return new Result.NotFenced("%s; could not stop PostgreSQL: %s".formatted(why, reason));
    }
    return target.mark.isSet()
        ? noData(began)
        : started(How.BY_STOP, why, limits, began, cancelled);
  }

  /**
   * The result during an unfinished rebuild: the data is fenced, but is not started and has no
   * position.
   */
  private Result noData(long began) {
    return withoutPosition("no data: " + target.mark.describe(), began);
  }

  private Result started(How how, String why, Limits limits, long began, AtomicBoolean cancelled) {
    if (target.numbers.clear() instanceof Outcome.Failed(var reason)) {
      return withoutPosition(reason, began);
    }
    if (new WalRepair(target.dataDir).beforeStart() instanceof Outcome.Failed(var reason)) {
      return notStarted(reason, began);
    }
    return start
        .get()
        .orFallback(
            it -> launched(it, how, why, limits, began, cancelled),
            it ->
                it instanceof Result.WithoutPosition(var reason, _) && !cancelled.get()
                    ? Optional.of(reason)
                    : Optional.empty());
  }

  private Result launched(
      PgStart attempt, How how, String why, Limits limits, long began, AtomicBoolean cancelled) {
    return switch (attempt.asStandby()) {
      case Guardian.Start.NotStarted(var reason) -> notStarted(reason, began);
      case Guardian.Start.Watching(var guardian) -> {
        onGuardian.accept(guardian);
        var started = new Isolated(guardian, configuration(), how, why);
        isolated = started;
        yield awaitPosition(started, limits, began, cancelled);
      }
    };
  }

  private Result notStarted(String reason, long began) {
    return RunningPostmaster.find(target.dataDir).isPresent()
        ? new Result.NotFenced("PostgreSQL was started outside the agent: " + reason)
        : withoutPosition(reason, began);
  }

  private Result awaitPosition(
      Isolated server, Limits limits, long began, AtomicBoolean cancelled) {
    Measurement end;
    try {
      end =
          new FencedStart(server.guardian, sessions, files).measure(limits.replay, cancelled::get);
    } catch (IOException e) {
      return withoutPosition(Objects.requireNonNullElse(e.getMessage(), e.toString()), began);
    }
    // A base backup can be repaired only once it is consistent.
    return RunningStandbyRules.needsRestart(end.wal()) && !server.why.equals(UNREPAIRED)
        ? restarted(UNREPAIRED, limits, began, cancelled)
        : fenced(end, server.how, server.why, began);
  }

  private static Result fenced(Measurement end, How how, String detail, long began) {
    return new Result.Fenced(
        end.wal().position(), end.atRecordBoundary(), how, detail, since(began));
  }

  private static Result withoutPosition(String why, long began) {
    return new Result.WithoutPosition(why, since(began));
  }

  private static Duration since(long began) {
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private Object configuration() {
    try {
      return Files.readAttributes(conf.place().main(), "unix:ino,ctime");
    } catch (IOException e) {
      // Equal to nothing else, so the file is treated as changed.
      return new Object();
    }
  }

  /** WAL is about to arrive, so the next fence must check the server anew. */
  void endIsolation() {
    isolated = null;
  }

  Target target() {
    return target;
  }

  /** Writes {@code primary_conninfo} for the next reload. The empty string is the fenced state. */
  PgConf.Result redirect(String conninfo) {
    if (!conninfo.isEmpty()) {
      endIsolation();
    }
    return conf.redirect(conninfo);
  }

  @Override
  public void close() {
    sessions.close();
  }
}
