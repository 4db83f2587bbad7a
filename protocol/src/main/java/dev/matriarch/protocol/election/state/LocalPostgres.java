package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;
import java.util.Set;

/**
 * What the election needs to know about the local PostgreSQL.
 *
 * @param promotable whether this node is promotable: its tags allow it, and it has usable data or
 *     none at all; never true on a witness
 * @param hasData whether it has PostgreSQL data of any cluster; empty if not inspected yet
 * @param primaryOn the timeline on which PostgreSQL is running as a primary or is being promoted
 * @param position the end of its WAL; empty if not known yet or without data
 * @param systemIdentifier of the data; empty without data
 * @param priority its {@code failover_priority}; the higher one wins among equal positions
 * @param lagMaxBytes {@code maximum_lag_on_failover}, for asynchronous mode
 * @param replication the additional facts for synchronous mode
 * @param guardedFor confirms {@link ElectionOrders#guardFor}: until that order is withdrawn, no
 *     local primary can outlive the lease
 * @param onLeadersSite whether this node is on the site of the last leader
 * @param generation the ID in the data directory, or {@link Generation#NONE}
 * @param hasRemains whether the directory has files that do not count as data, such as those of a
 *     manually promoted server or an unfinished clone
 * @param archivedTimeline the highest timeline that another server has begun in the WAL archive, or
 *     0
 * @param releases how many requests to give up the lease precede this report
 * @param followsSource whether it runs as a standby of a standby cluster's source
 */
public record LocalPostgres(
    boolean promotable,
    Optional<Boolean> hasData,
    Optional<Integer> primaryOn,
    Optional<Position> position,
    Optional<String> systemIdentifier,
    int priority,
    long lagMaxBytes,
    Replication replication,
    Optional<Long> guardedFor,
    boolean onLeadersSite,
    long generation,
    boolean hasRemains,
    int archivedTimeline,
    int releases,
    boolean followsSource) {

  /** Nothing is known yet. */
  public static final LocalPostgres UNKNOWN =
      new LocalPostgres(
          false,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          0,
          0,
          Replication.NONE);

  /** Outside of a pause. */
  public LocalPostgres(
      boolean promotable,
      Optional<Boolean> hasData,
      Optional<Integer> primaryOn,
      Optional<Position> position,
      Optional<String> systemIdentifier,
      int priority,
      long lagMaxBytes,
      Replication replication) {
    this(
        promotable,
        hasData,
        primaryOn,
        position,
        systemIdentifier,
        priority,
        lagMaxBytes,
        replication,
        Optional.empty(),
        false,
        Generation.NONE,
        false,
        0,
        0,
        false);
  }

  /**
   * The replication state, for synchronous mode.
   *
   * @param incarnation the number in the data directory, if any
   * @param fencedFor the ballot for which PostgreSQL has stopped receiving and writing WAL. It
   *     follows no leader until {@link ElectionOrders#fenceFor} is withdrawn and the end of the
   *     fence has been reported
   * @param streamsFrom its upstream: a primary, or a node that is being promoted
   * @param receives whether it has just received something from the upstream
   * @param settings on a primary, every synchronous setting that one of its processes may still be
   *     using; an empty element waits for no standby
   * @param proven the setting that all processes use, once all earlier WAL is on as many members as
   *     it requires
   * @param covers a later position than its own, up to which no further WAL record is complete
   * @param mayHaveMore whether the position is that of replay, with more WAL possibly on disk
   * @param fetching whether a fetch is running. The fence and the position are reported as before
   *     it until it has ended
   * @param confirmed on a primary, the end of the last complete record that as many standbys have
   *     as a commit waits for
   * @param kept the WAL to promise instead of that of the data, which then has no position
   */
  public record Replication(
      Optional<Long> incarnation,
      Optional<Ballot> fencedFor,
      Optional<WalSource> streamsFrom,
      boolean receives,
      Set<Optional<SyncSet>> settings,
      Optional<SyncSet> proven,
      Optional<Position> covers,
      boolean mayHaveMore,
      boolean fetching,
      Optional<Position> confirmed,
      Optional<KeptWal> kept) {
    public static final Replication NONE =
        new Replication(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            false,
            Set.of(),
            Optional.empty());

    public Replication {
      settings = OrderedCopy.set(settings);
    }

    public Replication(
        Optional<Long> incarnation,
        Optional<Ballot> fencedFor,
        Optional<WalSource> streamsFrom,
        boolean receives,
        Set<Optional<SyncSet>> settings,
        Optional<SyncSet> proven) {
      this(
          incarnation, fencedFor, streamsFrom, receives, settings, proven, Optional.empty(), false);
    }

    /** While no fetch is running. */
    public Replication(
        Optional<Long> incarnation,
        Optional<Ballot> fencedFor,
        Optional<WalSource> streamsFrom,
        boolean receives,
        Set<Optional<SyncSet>> settings,
        Optional<SyncSet> proven,
        Optional<Position> covers,
        boolean mayHaveMore) {
      this(
          incarnation,
          fencedFor,
          streamsFrom,
          receives,
          settings,
          proven,
          covers,
          mayHaveMore,
          false,
          Optional.empty(),
          Optional.empty());
    }
  }

  /** Whether the data is of the record's cluster, and of its current generation. */
  public boolean hasDataOf(ClusterRecord record) {
    return systemIdentifier.equals(record.systemIdentifier()) && record.isOfGeneration(generation);
  }

  /** The timeline of a promotion, if {@code last} is the highest that the cluster has assigned. */
  public int timelineAfter(int last) {
    var used = position.map(it -> Math.max(it.timeline(), archivedTimeline)).orElse(0);
    return Math.max(last, used) + 1;
  }

  /** Whether this node is known to have no data. */
  public boolean hasNoData() {
    return !hasData.orElse(true);
  }
}
