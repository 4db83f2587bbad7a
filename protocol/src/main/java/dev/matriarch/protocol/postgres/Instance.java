package dev.matriarch.protocol.postgres;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import java.time.Duration;
import java.util.Optional;

/** The local PostgreSQL as last observed. */
public sealed interface Instance {

  /** The system identifier of the data, where it was read. */
  default Optional<String> dataOf() {
    return switch (this) {
      case Stopped(var identifier, _, _) -> Optional.of(identifier);
      case Starting(var identifier, _, _) -> identifier;
      case Primary(var identifier, _) -> Optional.of(identifier);
      case Standby(var identifier, _, _, _, _, _) -> Optional.of(identifier);
      case Unresponsive(var identifier, _, _) -> identifier;
      case Unobserved _, Absent _, Empty _, Unusable _, Promoting _, Killed _ -> Optional.empty();
    };
  }

  /** Whether no server process runs, as far as can be seen. */
  default boolean isDown() {
    return switch (this) {
      case Absent _, Empty _, Stopped _, Unusable _, Killed _ -> true;
      case Unobserved _, Starting _, Promoting _, Primary _, Standby _, Unresponsive _ -> false;
    };
  }

  /** Whether a postmaster is running or starting as primary, even if it does not respond. */
  default boolean runsAsPrimary() {
    return switch (this) {
      case Primary _ -> true;
      case Starting(_, var asPrimary, _) -> asPrimary;
      case Unresponsive(_, var asPrimary, _) -> asPrimary;
      case Unobserved _,
          Absent _,
          Empty _,
          Unusable _,
          Stopped _,
          Killed _,
          Promoting _,
          Standby _ ->
          false;
    };
  }

  /** Whether the data has a different system identifier than the record. */
  default boolean isForeignTo(ClusterRecord record) {
    var ours = record.systemIdentifier();
    return ours.isPresent() && dataOf().isPresent() && !ours.equals(dataOf());
  }

  /** Not observed since the last operation; an observation is in progress. */
  record Unobserved() implements Instance {}

  /** This node is a witness: it votes and has no PostgreSQL. */
  record Absent() implements Instance {}

  /**
   * No data: the directory is absent or empty.
   *
   * @param remains an unfinished clone, rewind or initdb has left files, which must be moved aside
   * @param toRestore a custom bootstrap method is configured, and has not filled the directory yet
   * @param hasBackup a replica method can fill the directory without a leader
   * @param wasPromoted the remains are complete, but ran as primary without an election
   */
  record Empty(boolean remains, boolean toRestore, boolean hasBackup, boolean wasPromoted)
      implements Instance {
    public Empty(boolean remains, boolean toRestore, boolean hasBackup) {
      this(remains, toRestore, hasBackup, false);
    }

    /** An empty directory without a custom bootstrap method or a backup. */
    public Empty(boolean remains) {
      this(remains, false, false);
    }
  }

  /**
   * The directory cannot be used; {@code reason} says why.
   *
   * @param mayRun whether a server could be running in it unnoticed
   */
  record Unusable(String reason, boolean mayRun) implements Instance {
    public Unusable(String reason) {
      this(reason, true);
    }
  }

  /**
   * Data, and no postmaster.
   *
   * @param timeline of the last checkpoint
   * @param history how it was stopped
   */
  record Stopped(String systemIdentifier, int timeline, Shutdown history) implements Instance {}

  /** How a stopped instance ended (PostgreSQL's {@code pg_control}, "database cluster state"). */
  enum Shutdown {
    PRIMARY_CLEAN,
    PRIMARY_UNCLEAN,
    STANDBY
  }

  /**
   * All server processes were killed, but some are stuck in the kernel, as on a hung disk. They
   * execute no more code, so they cannot write, respond or acknowledge. The directory can be
   * neither inspected nor used until they have exited.
   */
  record Killed() implements Instance {}

  /**
   * A postmaster that accepts no connections yet, or any more.
   *
   * @param awaitsWal it is a standby that has replayed all available WAL. It may be consistent, and
   *     still accept no connections until a primary sends it a complete list of running
   *     transactions
   */
  record Starting(Optional<String> systemIdentifier, boolean asPrimary, boolean awaitsWal)
      implements Instance {
    public Starting(Optional<String> systemIdentifier, boolean asPrimary) {
      this(systemIdentifier, asPrimary, false);
    }
  }

  /** Running, and on its way from standby to primary. */
  record Promoting(int timeline) implements Instance {}

  /** Running as primary. */
  record Primary(String systemIdentifier, Position position) implements Instance {}

  /**
   * Running as standby.
   *
   * @param upstream the member it is configured to stream from
   * @param measured it has streamed since its start, so {@code position} covers all WAL on its
   *     disk; before that, WAL that is not replayed yet is missing from it
   * @param source the member it is streaming from now
   * @param notStreamingFor zero while it streams
   */
  record Standby(
      String systemIdentifier,
      Position position,
      boolean measured,
      Optional<NodeId> upstream,
      Optional<WalSource> source,
      Duration notStreamingFor)
      implements Instance {}

  /**
   * A postmaster is there, and does not answer in time.
   *
   * @param primary whether it was the primary when it last answered
   */
  record Unresponsive(Optional<String> systemIdentifier, boolean primary, Duration since)
      implements Instance {}
}
