package dev.matriarch.postgres.fence;

import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.os.StallDetector;
import dev.matriarch.postgres.process.PgReload;
import dev.matriarch.postgres.wal.WalBytes;
import dev.matriarch.postgres.wal.WalCopy;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.postgres.wal.WalRepair;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.repair.RunningStandbyRules;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Lets a fenced candidate stream missing WAL from another fenced standby, then fences it again.
 *
 * <p>The source is fenced too, so its WAL does not grow. The {@code primary_conninfo} stays on disk
 * only until WAL arrives, so a server that restarts after that starts fenced.
 *
 * @param fence of the local server
 * @param limits for the fences before and after
 */
public record FetchWal(StandbyFence fence, StandbyFence.Limits limits) {

  /** The outcome of a fetch. */
  public sealed interface Result {
    /** The server has every record up to the requested position, and is fenced. */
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
   * @param until the end of its WAL. If that is inside a record, the position after the fetch is
   *     lower
   * @param allowed polled continuously; false cancels the fetch
   * @param stallTimeout the fetch fails after this long without progress
   */
  public Result run(
      Conninfo source, Position until, BooleanSupplier allowed, Duration stallTimeout) {
    return fetch(until, own -> stream(source, own, until, allowed, stallTimeout));
  }

  /** As {@link #run}, but from the files of a standby that cannot stream them. */
  public Result copy(WalBytes source, Position until, BooleanSupplier allowed) {
    var dataDir = fence.target().dataDir();
    return fetch(
        until,
        own -> {
          fence.endIsolation();
          try {
            new WalCopy(dataDir, source).run(own, until, allowed);
          } catch (IOException e) {
            return Optional.of("could not copy the WAL: " + e.getMessage());
          }
          var _ = new PgReload(dataDir).run(); // only wakes replay sooner
          return allowed.getAsBoolean() ? Optional.empty() : Optional.of("canceled");
        });
  }

  /** {@code transfer} gets the standby's position, and returns the reason if it fails. */
  private Result fetch(Position until, Function<Position, Optional<String>> transfer) {
    var before = fence.fence(limits);
    if (!(before instanceof StandbyFence.Result.Fenced fenced)) {
      return new Result.NotFetched("PostgreSQL was not fenced", before);
    }
    if (covers(fenced.position(), until)) {
      return new Result.Fetched(fenced);
    }
    if (RunningStandbyRules.abandonsRecordBeforeFetch(fenced.position(), until)
        && new WalRepair(fence.target().dataDir())
                .abandonIncompleteRecord(Optional.of(fenced.position()))
            instanceof Outcome.Failed(var reason)) {
      return new Result.NotFetched(reason, fenced);
    }
    var why = transfer.apply(fenced.position());
    var after = fence.fenceAnyway(limits);
    return after instanceof StandbyFence.Result.Fenced refenced
            && covers(refenced.position(), until)
        ? new Result.Fetched(refenced)
        : new Result.NotFetched(why.orElse("the source has less WAL than expected"), after);
  }

  private boolean covers(Position own, Position until) {
    try {
      return own.compareTo(until) >= 0 || files().end(Optional.of(own)).covers(until);
    } catch (IOException e) {
      return false;
    }
  }

  private WalFiles files() {
    return new WalFiles(fence.target().dataDir());
  }

  /** Streams up to {@code until}; returns the reason if that fails. */
  private Optional<String> stream(
      Conninfo source,
      Position from,
      Position until,
      BooleanSupplier allowed,
      Duration stallTimeout) {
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
    var held = from;
    while (allowed.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
      var began = System.nanoTime();
      try {
        var end = files().end(Optional.of(held));
        if (end.covers(until)) {
          return Optional.empty();
        }
        held = end.position();
        if (onDisk && held.compareTo(from) > 0) {
          onDisk = fence.redirect("") instanceof PgConf.Result.NotWritten;
        }
        progress.observe(new Position(held.timeline(), end.arrived()), System.nanoTime());
      } catch (IOException e) {
        return Optional.of("could not read the WAL: " + e.getMessage());
      }
      if (progress.isStalled(System.nanoTime())) {
        return Optional.of(
            "WAL up to %s has not arrived, and nothing was received for %s"
                .formatted(until, stallTimeout));
      }
      // A large record is read again until it is complete.
      LockSupport.parkNanos(System.nanoTime() - began);
      FenceInPlace.pause();
    }
    return Optional.of("canceled");
  }
}
