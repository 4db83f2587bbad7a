package dev.matriarch.protocol.settings;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import dev.matriarch.protocol.sync.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * The typed view of the dynamic configuration, which lives in the cluster record.
 *
 * @param ttl length of the lease
 * @param loopWait part of how long the liveness check allows without a decision
 * @param maximumLagOnFailoverBytes how far behind the last known position of the leader a candidate
 *     may be
 * @param synchronous for whom commits wait; a change of the record's set follows it step by step
 * @param primaryStartTimeout how long a crashed primary may take to start before it gives the lease
 *     up; zero: at once; absent: it is not said
 * @param commitTimeout after it a primary without any successful commit counts as sick; zero: never
 * @param onDiskFull what a leader does whose commits fail for lack of space
 * @param diskFullLeadsAtLeast so long a new leader stays although its disk is full, so that members
 *     whose disks are all full do not drive each other on
 * @param memberSlotsTtl how long the slot of a member that is gone is kept
 * @param pause operators see to PostgreSQL, and to who leads
 * @param maintenance members that neither lead nor count for commits, and whose PostgreSQL is left
 *     to operators
 * @param parameters PostgreSQL parameters for every member
 * @param scripts programs of the operator with their first arguments, by the names of their keys,
 *     {@code on_start}; for members whose files name none
 * @param backup present if the leader watches a pgBackRest stanza
 * @param standbyCluster present if this cluster replicates another one
 */
public record DynamicSettings(
    Duration ttl,
    Duration loopWait,
    DetectionSettings detection,
    long maximumLagOnFailoverBytes,
    SyncPolicy synchronous,
    Optional<Duration> primaryStartTimeout,
    Duration commitTimeout,
    OnDiskFull onDiskFull,
    Duration diskFullLeadsAtLeast,
    Duration memberSlotsTtl,
    int maxTimelinesHistory,
    boolean checkTimeline,
    boolean pause,
    Set<NodeId> maintenance,
    boolean usePgRewind,
    boolean useSlots,
    SlotSettings slots,
    SortedMap<String, String> parameters,
    List<String> pgHba,
    SortedMap<String, List<String>> scripts,
    Optional<BackupSettings> backup,
    Optional<StandbyCluster> standbyCluster) {

  public DynamicSettings with(SlotSettings other) {
    return new DynamicSettings(
        ttl,
        loopWait,
        detection,
        maximumLagOnFailoverBytes,
        synchronous,
        primaryStartTimeout,
        commitTimeout,
        onDiskFull,
        diskFullLeadsAtLeast,
        memberSlotsTtl,
        maxTimelinesHistory,
        checkTimeline,
        pause,
        maintenance,
        usePgRewind,
        useSlots,
        other,
        parameters,
        pgHba,
        scripts,
        backup,
        standbyCluster);
  }
}
