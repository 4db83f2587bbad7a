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
 * Shuts the local PostgreSQL off from all write-ahead log, and says how much it holds.
 *
 * <p>Once it has answered {@link Result.Fenced} nothing is received, and so nothing is confirmed to
 * an upstream, until a new upstream is written into the configuration: that releases it. What is on
 * disk is the empty setting, so a server that starts again, for whatever reason, starts fenced. It
 * decides nothing: a primary that runs is stopped.
 *
 * <p>A fence is never half done. It runs on a thread that cannot be interrupted; an interrupt of
 * the caller counts before the first change, and then only shortens the wait for the position.
 *
 * <p>For one operation at a time.
 */
public final class StandbyFence implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StandbyFence.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);

  /** Nobody writes to a server that has just started: it is better to wait than to ask anew. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  /** A refused login or query may need corrected settings, which wait for the fence to end. */
  private static final Duration REFUSED_FOR = Duration.ofSeconds(2);

  private static final Duration READY_SLICE = Duration.ofMillis(50);
  private static final String CANCELLED = "canceled during WAL replay";

  /**
   * The local PostgreSQL.
   *
   * @param superuser how to connect to it; asked at each login, because a reload can change that
   * @param replication the same with a role that may replicate
   */
  public record Place(
      Path dataDir,
      PgConf conf,
      TimelineNumbers numbers,
      RebuildMark mark,
      Supplier<PgConnection> superuser,
      Supplier<PgConnection> replication) {}

  /**
   * How long each step may take.
   *
   * @param inPlace after it the server is stopped
   * @param stop after it what is left of the server is killed
   * @param replay after it, counted from the start, the answer is given without a position
   */
  public record Limits(Duration inPlace, Duration stop, Duration replay) {
    public static final Limits DEFAULT =
        new Limits(Duration.ofMillis(200), Duration.ofMillis(500), Duration.ofSeconds(30));
  }

  /** What it took. */
  public enum How {
    /** The server went on running. */
    IN_PLACE,
    /** It was stopped, immediately, and started again. */
    BY_STOP,
    /** It did not run, and was started. */
    BY_START
  }

  /** How it ended. */
  public sealed interface Result {
    /**
     * Nothing comes in any more.
     *
     * @param position the end of all that it holds: nothing later was ever confirmed by it
     * @param whole whether not even a part of another record was received behind it
     * @param detail for the log: why it was not done in place, or where the position is from
     */
    record Fenced(Position position, boolean whole, How how, String detail, Duration took)
        implements Result {}

    /**
     * Nothing comes in any more, but how far the log goes is not known yet: it is still replayed,
     * the server does not start, or the data are half-made. Fencing again asks again, and disturbs
     * nothing.
     */
    record WithoutPosition(String why, Duration took) implements Result {}

    /** It may still receive log: it was left as it was, or it cannot be stopped. */
    record NotFenced(String why) implements Result {}
  }

  /**
   * A server that has had no source since its start.
   *
   * @param configuration the very file that says so; each writer makes a new one
   * @param noted the end of its log, known from before the start
   * @param why it had to be started
   */
  private record Isolated(
      ProcessId postmaster, Object configuration, How how, Optional<Position> noted, String why) {}

  private final Place place;
  private final Supplier<PgStart> start;
  private final Consumer<Guardian> watching;
  private final PgConf conf;
  private final FenceSessions sessions;
  private @Nullable Isolated isolated;
  private boolean rehearsed;

  /**
   * Touches nothing yet.
   *
   * @param start asked for when the server has to be started
   * @param watching gets the guardian of a server as soon as it is being started
   */
  public StandbyFence(Place place, Supplier<PgStart> start, Consumer<Guardian> watching) {
    this.place = place;
    this.start = start;
    this.watching = watching;
    this.conf = place.conf;
    this.sessions = new FenceSessions(place.superuser, place.replication);
  }

  /**
   * Opens the connections that a fence needs, so that it does not spend its time on logging in. To
   * be called now and then while the standby streams. One of them takes one of its {@code
   * max_wal_senders}; whoever promotes the server closes them.
   *
   * @return whether they are open
   */
  public boolean prepare() {
    try {
      prepareOnce();
      return true;
    } catch (SQLException e) {
      // Those that were open may have died with an earlier server.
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
    rehearse();
  }

  /** Once: what has never run takes as long as the fence itself, and nobody leads meanwhile. */
  private void rehearse() {
    if (!rehearsed) {
      rehearsed = true;
      RunningPostmaster.find(place.dataDir).ifPresent(it -> FenceInPlace.rehearse(it));
    }
  }

  /**
   * Gives up the superuser's connection for a promotion: on a host that is busy, logging in anew
   * would take longer than the promotion.
   *
   * @return whoever takes it closes it; empty if there is none
   */
  public Optional<Connection> handOver() {
    try {
      return Optional.of(sessions.handOver(CONNECT_TIMEOUT));
    } catch (SQLException e) {
      // One that was kept open may have died with an earlier server.
    }
    try {
      return Optional.of(sessions.handOver(CONNECT_TIMEOUT));
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  /** Fences, whatever the server is at; see {@link Result}. */
  public Result fence(Limits limits) {
    return Thread.currentThread().isInterrupted()
        ? new Result.NotFenced("canceled before anything was changed")
        : fenceAnyway(limits);
  }

  /** As {@link #fence}, but an interrupt from before does not call it off. */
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
    var running = RunningPostmaster.find(place.dataDir);
    var rebuilding = place.mark.isSet();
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
      case Attempt.Shut(var end) ->
          rebuilding ? noData(began) : fenced(end, How.IN_PLACE, "", began);
      case Attempt.NotShut(var why, var noted) -> {
        LOG.warn("stopping PostgreSQL, because it could not be fenced while running: {}", why);
        sessions.close();
        var stop = new PgStop(place.dataDir, PgStop.Mode.IMMEDIATE, limits.stop).run();
        if (stop instanceof Outcome.Failed(var reason)) {
          yield new Result.NotFenced("%s; could not stop PostgreSQL: %s".formatted(why, reason));
        }
        yield rebuilding
            ? noData(began)
            : started(How.BY_STOP, noted, why, limits, began, cancelled);
      }
    };
  }

  /**
   * A half-made copy is shut off like any other server, but it is not started, and holds nothing.
   */
  private Result noData(long began) {
    return without("no data: " + place.mark.describe(), began);
  }

  private Result started(
      How how,
      Optional<Position> noted,
      String why,
      Limits limits,
      long began,
      AtomicBoolean cancelled) {
    if (place.numbers.clear() instanceof Outcome.Failed(var reason)) {
      return without(reason, began);
    }
    var starting = start.get();
    return switch (starting.asStandby()) {
      case Guardian.Start.NotStarted(var reason) ->
          RunningPostmaster.find(place.dataDir).isPresent()
              ? new Result.NotFenced("PostgreSQL was started outside the agent: " + reason)
              : without(reason, began);
      case Guardian.Start.Watching(var guardian) -> {
        watching.accept(guardian);
        var started = new Isolated(guardian.postmaster(), configuration(), how, noted, why);
        isolated = started;
        var until = System.nanoTime() + limits.replay.toNanos();
        var ready = starting.awaitReady(guardian, READY_SLICE);
        while (ready instanceof PgStart.Readiness.NotYet(var reason)) {
          if (cancelled.get() || System.nanoTime() >= until) {
            yield without(cancelled.get() ? CANCELLED : reason, began);
          }
          ready = starting.awaitReady(guardian, READY_SLICE);
        }
        yield ready instanceof PgStart.Readiness.Ended(var reason)
            ? without(reason, began)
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
          return held(server, why, began);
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
        return cancelled.get() ? without(CANCELLED, began) : held(server, why, began);
      }
      if (!server.postmaster.alive()) {
        return without("PostgreSQL exited during WAL replay", began);
      }
      FenceInPlace.pause();
    }
  }

  /** The server has answered, and is not merely starting, stopping or slow. */
  private static boolean isRefusal(SQLException failure) {
    return !Objects.requireNonNullElse(failure.getSQLState(), "08").matches("(08|57).*");
  }

  /** Replay may take as long as somebody configured it to; what was noted is as good. */
  private Result held(Isolated server, String why, long began) {
    if (server.noted.isEmpty()) {
      return without("%s; %s".formatted(server.why, why), began);
    }
    Stream<Position> ends;
    try {
      ends = Stream.of(server.noted.get(), sessions.identify());
    } catch (SQLException e) {
      sessions.close();
      ends = server.noted.stream();
    }
    return new Result.Fenced(
        ends.max(Comparator.naturalOrder()).orElseThrow(),
        false,
        server.how,
        "%s; using the position recorded earlier; %s".formatted(server.why, why),
        since(began));
  }

  private static Result fenced(FenceInPlace.End end, How how, String detail, long began) {
    return new Result.Fenced(end.position(), end.whole(), how, detail, since(began));
  }

  private static Result without(String why, long began) {
    return new Result.WithoutPosition(why, since(began));
  }

  private static Duration since(long began) {
    return Duration.ofNanos(System.nanoTime() - began);
  }

  private Object configuration() {
    try {
      return Files.readAttributes(conf.place().main(), "unix:ino,ctime");
    } catch (IOException e) {
      // Equal to no other, so nothing is concluded from it.
      return new Object();
    }
  }

  FenceSessions sessions() {
    return sessions;
  }

  Place place() {
    return place;
  }

  /** Writes another source; in force with the next reload. Empty: none, as a fence has it. */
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
