package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.KeptConnection;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.fence.FenceInPlace.Attempt;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.PgStart;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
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
 *   <li>If that fails, as it does on a primary, stop the server and start it as a standby.
 * </ol>
 *
 * <p>A fence is never left half done: it runs on a thread of its own. An interrupt of the caller
 * cancels it before the first change, and later only shortens the wait for the position.
 *
 * <p>Only one operation may use it at a time.
 */
public final class StandbyFence implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyFence.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);

  /** A server that has just started serves no writes, so waiting is better than reconnecting. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  /** A refused login or query may need corrected settings, which wait for the fence to end. */
  private static final Duration REFUSED_FOR = Duration.ofSeconds(2);

  private static final Duration READY_SLICE = Duration.ofMillis(50);
  private static final String CANCELLED = "canceled during WAL replay";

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
   * @param replay for replay after a start; the result then has no position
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
     * @param position the end of its WAL; it has confirmed no later commit
     * @param atRecordBoundary whether no partial record was received after that position
     * @param detail for the log: why it was not fenced in place, or where the position comes from
     */
    record Fenced(
        Position position, boolean atRecordBoundary, How how, String detail, Duration took)
        implements Result {}

    /**
     * The server receives no more WAL, but its position is unknown: it is still replaying, does not
     * start, or has incomplete data. Fencing again only repeats the attempt to read the position.
     */
    record WithoutPosition(String why, Duration took) implements Result {}

    /** The server may still receive WAL: it was left unchanged, or could not be stopped. */
    record NotFenced(String why) implements Result {}
  }

  /**
   * A server that has had no WAL source since it started.
   *
   * @param configuration the identity of its configuration file, which changes with every write
   * @param walEnd the end of its WAL, if known from before the start
   * @param why why it had to be started
   */
  private record Isolated(
      ProcessId postmaster, Object configuration, How how, Optional<Position> walEnd, String why) {}

  private final Target target;
  private final Supplier<PgStart> start;
  private final Consumer<Guardian> onGuardian;
  private final PgConf conf;
  private final FenceSessions sessions;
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
  private void warmUp() {
    if (!warmedUp) {
      warmedUp = true;
      RunningPostmaster.find(target.dataDir).ifPresent(it -> FenceInPlace.warmUp(it));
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
        && known.postmaster.alive()
        && known.configuration.equals(configuration())) {
      return awaitPosition(known, limits, began, cancelled);
    }
    if (running.isEmpty()) {
      var why = "PostgreSQL was not running";
      return started(How.BY_START, Optional.empty(), why, limits, began, cancelled);
    }
    var attempt = new FenceInPlace(running.get(), sessions).run(limits.inPlace);
    return switch (attempt) {
      case Attempt.Fenced(var end) ->
          rebuilding ? noData(began) : fenced(end, How.IN_PLACE, "", began);
      case Attempt.NeedsStop(var why, var walEnd) -> {
        LOG.warn("stopping PostgreSQL, because it could not be fenced while running: {}", why);
        sessions.close();
        var stop = new PgStop(target.dataDir, PgStop.Mode.IMMEDIATE, limits.stop).run();
        if (stop instanceof Outcome.Failed(var reason)) {
          yield new Result.NotFenced("%s; could not stop PostgreSQL: %s".formatted(why, reason));
        }
        yield rebuilding
            ? noData(began)
            : started(How.BY_STOP, walEnd, why, limits, began, cancelled);
      }
    };
  }

  /**
   * The result during an unfinished rebuild: the data is fenced, but is not started and has no
   * position.
   */
  private Result noData(long began) {
    return withoutPosition("no data: " + target.mark.describe(), began);
  }

  private Result started(
      How how,
      Optional<Position> walEnd,
      String why,
      Limits limits,
      long began,
      AtomicBoolean cancelled) {
    if (target.numbers.clear() instanceof Outcome.Failed(var reason)) {
      return withoutPosition(reason, began);
    }
    var starting = start.get();
    return switch (starting.asStandby()) {
      case Guardian.Start.NotStarted(var reason) ->
          RunningPostmaster.find(target.dataDir).isPresent()
              ? new Result.NotFenced("PostgreSQL was started outside the agent: " + reason)
              : withoutPosition(reason, began);
      case Guardian.Start.Watching(var guardian) -> {
        onGuardian.accept(guardian);
        var started = new Isolated(guardian.postmaster(), configuration(), how, walEnd, why);
        isolated = started;
        var until = System.nanoTime() + limits.replay.toNanos();
        var ready = starting.awaitReady(guardian, READY_SLICE);
        while (ready instanceof PgStart.Readiness.NotYet(var reason)) {
          if (cancelled.get() || System.nanoTime() >= until) {
            yield withoutPosition(cancelled.get() ? CANCELLED : reason, began);
          }
          ready = starting.awaitReady(guardian, READY_SLICE);
        }
        yield ready instanceof PgStart.Readiness.Ended(var reason)
            ? withoutPosition(reason, began)
            : awaitPosition(started, limits, began, cancelled);
      }
    };
  }

  private Result awaitPosition(
      Isolated server, Limits limits, long began, AtomicBoolean cancelled) {
    var until = System.nanoTime() + limits.replay.toNanos();
    var why = "WAL replay is in progress";
    while (true) {
      try {
        sessions.open(CONNECT_TIMEOUT, ANSWER_TIMEOUT);
        var end = FenceInPlace.replayed(sessions);
        if (end.isPresent()) {
          return fenced(end.get(), server.how, server.why, began);
        }
        var state = sessions.state();
        why = "WAL replay is waiting for " + FenceInPlace.waiting(state);
        if (state.replayIsHeld()) {
          return withEarlierPosition(server, why, began);
        }
      } catch (KeptConnection.StillOpening e) {
        why = "the host is overloaded: " + e.getMessage();
      } catch (SQLException e) {
        sessions.close();
        why = Objects.requireNonNullElse(e.getMessage(), e.toString());
        if (isRefusal(e)) {
          until = Math.min(until, System.nanoTime() + REFUSED_FOR.toNanos());
        }
      }
      if (cancelled.get() || System.nanoTime() >= until) {
        return cancelled.get()
            ? withoutPosition(CANCELLED, began)
            : withEarlierPosition(server, why, began);
      }
      if (!server.postmaster.alive()) {
        return withoutPosition("PostgreSQL exited during WAL replay", began);
      }
      FenceInPlace.pause();
    }
  }

  /** The server has answered, and is not merely starting, stopping or slow. */
  private static boolean isRefusal(SQLException failure) {
    return !Objects.requireNonNullElse(failure.getSQLState(), "08").matches("(08|57).*");
  }

  /**
   * Falls back on the position from before the restart, since replay may be delayed indefinitely.
   */
  private Result withEarlierPosition(Isolated server, String why, long began) {
    if (server.walEnd.isEmpty()) {
      return withoutPosition("%s; %s".formatted(server.why, why), began);
    }
    Stream<Position> ends;
    try {
      ends = Stream.of(server.walEnd.get(), sessions.identify());
    } catch (SQLException e) {
      sessions.close();
      ends = server.walEnd.stream();
    }
    return new Result.Fenced(
        ends.max(Comparator.naturalOrder()).orElseThrow(),
        false,
        server.how,
        "%s; using the position recorded earlier; %s".formatted(server.why, why),
        since(began));
  }

  private static Result fenced(FenceInPlace.End end, How how, String detail, long began) {
    return new Result.Fenced(end.position(), end.atRecordBoundary(), how, detail, since(began));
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

  FenceSessions sessions() {
    return sessions;
  }

  Target target() {
    return target;
  }

  /** Writes {@code primary_conninfo} for the next reload. The empty string is the fenced state. */
  PgConf.Result redirect(String conninfo) {
    if (!conninfo.isEmpty()) {
      isolated = null;
    }
    return conf.redirect(conninfo);
  }

  @Override
  public void close() {
    sessions.close();
  }
}
