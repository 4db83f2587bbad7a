package dev.matriarch.protocol.gate;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.SyncSetting;
import java.util.Optional;
import java.util.Set;

/**
 * Everything that the {@link SafetyGate} knows. It takes these facts on trust.
 *
 * @param record the newest cluster record that this member knows
 */
public record GateFacts(
    NodeId self, Optional<ClusterRecord> record, Lease lease, Data data, Commits commits) {
  /**
   * This member's part in the election.
   *
   * @param releasing it has asked the election to release the lease
   * @param fenced it has promised, or is about to promise, neither to write nor to receive WAL
   * @param guarded the guardian has a deadline, and it has not passed
   */
  public record Lease(boolean held, boolean releasing, boolean fenced, boolean guarded) {}

  /**
   * The local server and its data directory.
   *
   * @param busy an operation or a swap of the directory is in progress
   * @param reserved a restore, an upgrade or a revert has taken the directory over
   * @param superseded the cluster has replaced this data
   * @param requiredWal the position that this leader was elected with, or has reached since
   * @param readyLeader another member that leads, and serves the cluster's timeline
   * @param sourceCluster what this member follows as the leader of a standby cluster
   * @param upgradeChosen the upgraded data beside the directory is known to be the cluster's
   */
  public record Data(
      Instance instance,
      boolean busy,
      boolean reserved,
      boolean superseded,
      Optional<Position> requiredWal,
      Optional<NodeId> readyLeader,
      Optional<NodeId> sourceCluster,
      boolean upgradeChosen) {}

  /**
   * What the commits of the local primary wait for.
   *
   * @param requested the last requested setting; empty unless the leader's primary is running
   * @param inUse every setting that one of its processes may still be using; empty if unknown
   * @param replicated the set that has all earlier WAL on as many members as it requires
   * @param proposed a change of the record's set whose outcome is not known yet
   * @param proven the standbys whose WAL is known not to have diverged from this timeline
   * @param strict the operator requires that no commit is acknowledged without a standby
   * @param keepsStandby strict mode lasts only as long as the set has a standby, which it has now
   * @param mayEnd the operator has turned synchronous mode off, or has demoted the cluster and the
   *     set has all of its WAL
   */
  public record Commits(
      Optional<SyncSetting> requested,
      Set<SyncSetting> inUse,
      Optional<SyncSet> replicated,
      Optional<Intent.RecordSet> proposed,
      Set<Incarnation> proven,
      boolean strict,
      boolean keepsStandby,
      boolean mayEnd) {}

  Optional<SyncSet> syncSet() {
    return record.flatMap(ClusterRecord::sync);
  }

  /** The cluster's timeline; 0 without a record. */
  int timeline() {
    return record.map(ClusterRecord::timeline).orElse(0);
  }

  boolean isForeign() {
    return record.isPresent() && data.instance().isForeignTo(record.get());
  }
}
