package dev.matriarch.protocol.lifecycle.state.commit;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.ReplayProof;
import dev.matriarch.protocol.sync.SyncView;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The leader's work on the synchronous set.
 *
 * @param waitsFor for whom the commits of the local primary wait, if known
 * @param proposal a change of the record that is not in it yet
 * @param absences of the standbys that have not streamed, or whose agents have not answered
 * @param catchUps the progress of standbys that cannot confirm commits yet
 * @param mismatches the names under which more servers stream than their members report
 * @param settled no change is in progress, and no standby is about to leave the set
 */
@RecordBuilder
public record SyncProgress(
    Optional<SyncView.Postgres> waitsFor,
    Optional<Proposal> proposal,
    Map<Incarnation, Absence> absences,
    Map<NodeId, CatchUp> catchUps,
    Map<Incarnation, Mismatch> mismatches,
    Proofs proofs,
    boolean settled,
    Pace pace)
    implements SyncProgressBuilder.With {
  public static final SyncProgress NONE =
      new SyncProgress(
          Optional.empty(),
          Optional.empty(),
          Map.of(),
          Map.of(),
          Map.of(),
          Proofs.NONE,
          true,
          new Pace(false, Duration.ZERO, Duration.ZERO));

  /**
   * A change of the set. While it is open, PostgreSQL keeps the setting that covers it.
   *
   * @param byElection false with etcd
   */
  public record Proposal(
      Ballot by,
      boolean byElection,
      Optional<SyncSet> set,
      Optional<ElectionEffect.Verdict> verdict) {
    /**
     * It is open until the record shows it, or a later leadership has settled it. Its answer is
     * awaited even then, so that it cannot be taken for that of the next proposal, unless the
     * cluster has left etcd.
     */
    public boolean isOpen(LeaseView.Mine lease) {
      if (!by.equals(lease.ballot())) {
        return verdict.isEmpty() && byElection == lease.record().hasVoters();
      }
      return verdict.filter(ElectionEffect.Verdict.Chosen.class::isInstance).isEmpty()
          || !set.equals(lease.record().sync());
    }
  }

  /**
   * The progress of one standby.
   *
   * @param replayed the replay position that it last reported
   * @param stallsAt when it counts as stalled, unless it makes further progress
   */
  public record CatchUp(Optional<Lsn> replayed, Duration stallsAt) {}

  /**
   * The time for which a standby is of no use to commits. A reconnection alone does not end it,
   * because a server in a crash loop reconnects each time.
   *
   * @param owed the end of the primary's WAL when it began. It ends when the standby confirms that
   */
  public record Absence(Duration since, Lsn owed) {}

  /** When a member's report first and last contradicted the primary's connections. */
  public record Mismatch(Duration since, Duration reportedAt) {}

  /**
   * The standbys that are known to hold the leader's WAL on {@code timeline}.
   *
   * @param replay the last observation of the primary's standbys
   * @param needsMarker whether a standby has connected that needs new WAL for its proof
   */
  public record Proofs(
      int timeline, Set<Incarnation> proven, Optional<ReplayProof> replay, boolean needsMarker) {
    public static final Proofs NONE = new Proofs(0, Set.of(), Optional.empty(), false);

    public Proofs needingMarker(boolean needed) {
      return new Proofs(timeline, proven, replay, needed);
    }
  }

  /** One piece of work on the setting runs at a time, and none soon after a failure. */
  public record Pace(boolean working, Duration beganAt, Duration notBefore) {}

  public SyncProgress waitingFor(Optional<SyncView.Postgres> standbys) {
    return withWaitsFor(standbys);
  }

  public SyncProgress proposing(Optional<Proposal> change) {
    return withProposal(change);
  }

  public SyncProgress with(Map<Incarnation, Absence> absent, boolean isSettled) {
    return with().absences(absent).settled(isSettled).build();
  }

  public SyncProgress with(Pace next) {
    return withPace(next);
  }

  public SyncProgress catchingUp(Map<NodeId, CatchUp> standbys) {
    return withCatchUps(standbys);
  }

  public SyncProgress mismatching(Map<Incarnation, Mismatch> names) {
    return withMismatches(names);
  }

  public SyncProgress with(Proofs next) {
    return withProofs(next);
  }
}
