package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Outcome;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Lets a fenced candidate stream missing WAL from another fenced standby, then fences it again.
 *
 * <p>The source is fenced too, so its WAL does not grow. The {@code primary_conninfo} stays on disk
 * only until the receiver is streaming, so a server that restarts after that starts fenced.
 *
 * @param fence of the local server
 * @param limits for the fences before and after
 */
public record FetchWal(StandbyFence fence, StandbyFence.Limits limits) {

  /** The outcome of a fetch. */
  public sealed interface Result {
    /** The server has at least the requested WAL, and is fenced. */
    record Fetched(StandbyFence.Result.Fenced fenced) implements Result {}

    /**
     * The server is not known to have the requested WAL.
     *
     * @param fence the outcome of the last fence; part of the WAL may have arrived
     */
    record NotFetched(String why, StandbyFence.Result fence) implements Result {}
  }

  /**
   * Fetches the WAL. An interrupt ends the streaming, but not the fence that follows.
   *
   * @param source the other standby
   * @param until the end of its WAL
   * @param allowed polled continuously; false cancels the fetch
   * @param stallTimeout the fetch fails after this long without progress
   */
  public Result run(
      Conninfo source, Position until, BooleanSupplier allowed, Duration stallTimeout) {
    var before = fence.fence(limits);
    if (!(before instanceof StandbyFence.Result.Fenced fenced)) {
      return new Result.NotFetched("PostgreSQL was not fenced", before);
    }
    if (fenced.position().compareTo(until) >= 0) {
      return new Result.Fetched(fenced);
    }
    var why = stream(source, until, allowed, stallTimeout);
    var after = fence.fenceAnyway(limits);
    return after instanceof StandbyFence.Result.Fenced refenced
            && refenced.position().compareTo(until) >= 0
        ? new Result.Fetched(refenced)
        : new Result.NotFetched(why.orElse("the source has less WAL than expected"), after);
  }

  /** Streams up to {@code until}; returns the reason if that fails. */
  private Optional<String> stream(
      Conninfo source, Position until, BooleanSupplier allowed, Duration stallTimeout) {
    if (!allowed.getAsBoolean()) {
      return Optional.of("canceled");
    }
    if (fence.redirect(source.format()) instanceof PgConf.Result.NotWritten(var reason)) {
      return Optional.of(reason);
    }
    var onDisk = true;
    var progress = new StallDetector<Position>(stallTimeout);
    if (new PgReload(fence.target().dataDir()).run() instanceof Outcome.Failed(var reason)) {
      return Optional.of(reason);
    }
    while (allowed.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
      try {
        fence.sessions().open(stallTimeout);
        var state = fence.sessions().state();
        if (onDisk && state.streamed().isPresent()) {
          onDisk = fence.redirect("") instanceof PgConf.Result.NotWritten;
        }
        var end = fence.sessions().identify();
        var received =
            state
                .receivedTimeline()
                .flatMap(it -> state.streamed().map(at -> new Position(it, at)));
        var held = received.filter(it -> it.compareTo(end) > 0).orElse(end);
        if (held.compareTo(until) >= 0) {
          return Optional.empty();
        }
        progress.observe(held, System.nanoTime());
      } catch (SQLException e) {
        fence.sessions().close();
        if (progress.isStalled(System.nanoTime())) {
          return Optional.of(Objects.requireNonNullElse(e.getMessage(), e.toString()));
        }
      }
      if (progress.isStalled(System.nanoTime())) {
        return Optional.of(
            "WAL up to %s has not arrived, and nothing was received for %s"
                .formatted(until, stallTimeout));
      }
      FenceInPlace.pause();
    }
    return Optional.of("canceled");
  }
}
