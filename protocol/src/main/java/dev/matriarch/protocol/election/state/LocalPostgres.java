package dev.matriarch.protocol.election.state;

import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.WalSource;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Generation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Optional;
import java.util.Set;

/**
 * What the election has to know of the local PostgreSQL.
 *
 * @param able whether this node may and could lead: by its tags, and with usable data or none at
 *     all; never on a witness
 * @param hasData whether there are data of PostgreSQL here, whoever's; absent: not looked yet
 * @param primaryOn the timeline on which PostgreSQL runs as primary or is being promoted
 * @param position of the WAL held; absent: not known yet, or no data
 * @param systemIdentifier of the data; absent: no data
 * @param priority among equal positions the larger goes first
 * @param lagMaxBytes how much WAL of a lost leader may be missing here, bytes; asynchronous mode
 * @param replication what synchronous mode has to know besides
 * @param guardedFor the change for which no primary here can outlive the lease, and will not be let
 *     before {@link ElectionOrders#guardFor} has gone
 * @param onLeadersSite whether it is on the site of the last leader
 * @param generation the ID in the data directory, or {@link Generation#NONE}
 */
public record LocalPostgres(
    boolean able,
    Optional<Boolean> hasData,
    Optional<Integer> primaryOn,
    Optional<Position> position,
    Optional<String> systemIdentifier,
    int priority,
    long lagMaxBytes,
    Replication replication,
    Optional<Long> guardedFor,
    boolean onLeadersSite,
    long generation) {

  /** Nothing is known yet. */
  public static final LocalPostgres NOTHING =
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
      boolean able,
      Optional<Boolean> hasData,
      Optional<Integer> primaryOn,
      Optional<Position> position,
      Optional<String> systemIdentifier,
      int priority,
      long lagMaxBytes,
      Replication replication) {
    this(
        able,
        hasData,
        primaryOn,
        position,
        systemIdentifier,
        priority,
        lagMaxBytes,
        replication,
        Optional.empty(),
        false,
        Generation.NONE);
  }

  /**
   * What synchronous mode has to know.
   *
   * @param incarnation the number kept in the data directory; absent: there is none
   * @param fencedFor the ballot for which PostgreSQL was brought to receive nothing and to write
   *     nothing; from then on nothing is followed until {@link ElectionOrders#fenceFor} has gone,
   *     and the end of the fence has been told
   * @param streamsFrom whom it receives WAL from: a primary, or one that is about to be it
   * @param receives whether something has come from there just now
   * @param settings on a primary, every setting that some process of it may still go by; absent
   *     ones wait for nobody
   * @param proven the setting that all processes go by, and under which all WAL written before is
   *     on as many members as it says
   */
  public record Replication(
      Optional<Long> incarnation,
      Optional<Ballot> fencedFor,
      Optional<WalSource> streamsFrom,
      boolean receives,
      Set<Optional<SyncSet>> settings,
      Optional<SyncSet> proven) {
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
  }

  /** Whether the data is of the record's cluster, and of its current generation. */
  public boolean hasDataOf(ClusterRecord record) {
    return systemIdentifier.equals(record.systemIdentifier()) && record.isOfGeneration(generation);
  }

  /** Whether there is nothing here that WAL could reach. */
  public boolean hasNothing() {
    return !hasData.orElse(true);
  }
}
