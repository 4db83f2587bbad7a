package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.record.Generation;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * One observation of the local PostgreSQL.
 *
 * @param epoch how many operations had begun or ended before it; an observation of an earlier epoch
 *     is out of date
 * @param postmaster the running server process
 * @param shuttingDown the postmaster is shutting down, and rejects connections
 * @param incarnation the ID of the data directory; 0 for data without an ID, empty without data
 * @param generation the generation ID in the data directory, or {@link Generation#NONE}
 * @param ahead the stored finding that this data was ahead of the leader's
 * @param kept the complete copy of WAL that a rewind has made, in whatever state the data is
 * @param lostLockFile the guardian's postmaster serves, but its lock file or directory is gone
 */
@RecordBuilder
public record Observation(
    long epoch,
    Seen seen,
    Optional<Postmaster> postmaster,
    boolean shuttingDown,
    Optional<Long> incarnation,
    long generation,
    Optional<String> ahead,
    Optional<KeptWal> kept,
    boolean lostLockFile)
    implements ObservationBuilder.With {

  /** Without kept WAL. */
  public Observation(
      long epoch,
      Seen seen,
      Optional<Postmaster> postmaster,
      boolean shuttingDown,
      Optional<Long> incarnation,
      long generation,
      Optional<String> ahead) {
    this(
        epoch,
        seen,
        postmaster,
        shuttingDown,
        incarnation,
        generation,
        ahead,
        Optional.empty(),
        false);
  }

  /** Of a data directory without a generation ID. */
  public Observation(
      long epoch,
      Seen seen,
      Optional<Postmaster> postmaster,
      boolean shuttingDown,
      Optional<Long> incarnation) {
    this(epoch, seen, postmaster, shuttingDown, incarnation, Generation.NONE, Optional.empty());
  }

  /** A server process. The start time tells it from a later process with the same pid. */
  public record Postmaster(int pid, long startTicks) {}

  public Optional<InstanceStatus> status() {
    return seen instanceof Seen.Up(var status, _) ? Optional.of(status) : Optional.empty();
  }

  /** The system identifier of the data, if it could be read. */
  public Optional<String> systemIdentifier() {
    return switch (seen) {
      case Seen.Down down -> Optional.of(down.systemIdentifier());
      case Seen.Up up -> Optional.of(up.status().systemIdentifier());
      case Seen.Starting starting -> starting.systemIdentifier();
      case Seen.Unresponsive unresponsive -> unresponsive.systemIdentifier();
      case Seen.NoData _, Seen.Unusable _, Seen.Killed _, Seen.Promoting _ -> Optional.empty();
    };
  }

  public Observation with(Seen other) {
    return withSeen(other);
  }

  public Observation keeping(Optional<KeptWal> wal) {
    return withKept(wal);
  }

  /**
   * Keeps a standby's position from going back: {@link #received} may have come in while this
   * observation was in progress.
   */
  public Observation notBehind(Observation before) {
    return epoch == before.epoch()
            && seen instanceof Seen.Up(var status, _)
            && before.seen() instanceof Seen.Up(var known, _)
            && status.startedAt().equals(known.startedAt())
            && known.role() instanceof InstanceStatus.Standby standby
        ? received(standby.position())
        : this;
  }

  /**
   * A copy in which the standby has received WAL up to {@code end}, if that is later on the same
   * timeline.
   */
  public Observation received(Position end) {
    return seen instanceof Seen.Up(var status, var needsHigherLimits)
            && status.role() instanceof InstanceStatus.Standby standby
            && standby.timeline() == end.timeline()
            && end.compareTo(standby.position()) > 0
        ? with(new Seen.Up(status.received(end.lsn()), needsHigherLimits))
        : this;
  }

  /** See {@link Seen.Up}. */
  public boolean needsHigherLimits() {
    return seen instanceof Seen.Up(_, var needsHigherLimits) && needsHigherLimits;
  }

  /** The state of the server and its data directory. */
  public sealed interface Seen {
    /**
     * No usable data.
     *
     * @param toRestore and the others: see {@link dev.matriarch.protocol.postgres.Instance.Empty}
     */
    record NoData(boolean remains, boolean toRestore, boolean hasBackup, boolean wasPromoted)
        implements Seen {
      public NoData(boolean remains, boolean toRestore, boolean hasBackup) {
        this(remains, toRestore, hasBackup, false);
      }

      public NoData(boolean remains) {
        this(remains, false, false);
      }
    }

    /** See {@link Instance.Unusable}. */
    record Unusable(String reason, boolean mayRun) implements Seen {}

    /**
     * Data, and no postmaster.
     *
     * @param newest the latest position in the control file: the checkpoint record (the last record
     *     of a cleanly stopped primary), or the start of a timeline that has no checkpoint yet
     */
    record Down(String systemIdentifier, Position newest, Shutdown shutdown) implements Seen {}

    /** The server was killed, but its processes are stuck in the kernel. */
    record Killed() implements Seen {}

    /**
     * A postmaster that accepts no connections yet, or any more.
     *
     * @param awaitsWal see {@link Instance.Starting}
     */
    record Starting(Optional<String> systemIdentifier, boolean asPrimary, boolean awaitsWal)
        implements Seen {
      public Starting(Optional<String> systemIdentifier, boolean asPrimary) {
        this(systemIdentifier, asPrimary, false);
      }
    }

    /**
     * The server answers queries.
     *
     * @param needsHigherLimits replay is paused, because parameters such as {@code max_connections}
     *     are lower than on the primary
     */
    record Up(InstanceStatus status, boolean needsHigherLimits) implements Seen {}

    /**
     * A standby that was told to promote itself.
     *
     * @param replaying its status, if the promotion waits for a replay backlog
     */
    record Promoting(Optional<InstanceStatus.Standby> replaying) implements Seen {
      public Promoting() {
        this(Optional.empty());
      }
    }

    /**
     * A postmaster that does not answer.
     *
     * @param asPrimary it has no {@code standby.signal}
     */
    record Unresponsive(Optional<String> systemIdentifier, String why, boolean asPrimary)
        implements Seen {}
  }
}
