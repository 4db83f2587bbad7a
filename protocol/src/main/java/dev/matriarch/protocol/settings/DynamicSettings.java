package dev.matriarch.protocol.settings;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.postgres.WritePath.OnDiskFull;
import dev.matriarch.protocol.sync.SyncPolicy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * The typed view of the dynamic configuration, which lives in the cluster record.
 *
 * @param ttl the length of the lease
 * @param loopWait part of how long the liveness check allows without a decision
 * @param maximumLagOnFailoverBytes how far a candidate may be behind the leader's last known
 *     position
 * @param synchronous the policy for synchronous standbys; the record's set is adjusted to it step
 *     by step
 * @param primaryStartTimeout how long a crashed primary may take to start before the leader steps
 *     down; empty if not configured
 * @param commitTimeout how long commits may fail before the leader acts; zero disables the check
 * @param onDiskFull what a leader does when commits fail for lack of space
 * @param diskFullLeadsAtLeast the minimum time as leader before stepping down for a full disk,
 *     which prevents a loop of failovers when all disks are full
 * @param memberSlotsTtl how long the slot of an absent member is kept
 * @param pause automatic failover is disabled, and operators manage PostgreSQL
 * @param maintenance members that are neither promoted nor synchronous, and whose PostgreSQL
 *     operators manage
 * @param parameters PostgreSQL parameters for every member
 * @param scripts the operator's commands by key, such as {@code on_start}; a member's own file
 *     overrides them
 * @param backup present if the leader watches a pgBackRest stanza
 * @param standbyCluster present if this cluster replicates another one
 * @param hostPercent the share of its host for which each member sizes PostgreSQL; zero: none does
 * @param prewarmRate the bytes per second at which standbys read the leader's hot data; zero: they
 *     do not
 */
@RecordBuilder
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
    ServerKeys serverKeys,
    SortedMap<String, List<String>> scripts,
    Optional<BackupSettings> backup,
    Optional<StandbyCluster> standbyCluster,
    RoutingSettings routing,
    Security security,
    int hostPercent,
    long prewarmRate)
    implements DynamicSettingsBuilder.With {

  /** Rises with keys and messages that an older agent would ignore. Each agent reports it. */
  public static final int VERSION = 6;

  public DynamicSettings with(SlotSettings other) {
    return withSlots(other);
  }

  /** Begins with the settings of an empty configuration, for tests and the simulator. */
  public static DynamicSettingsBuilder builder() {
    return DynamicSettingsBuilder.builder()
        .ttl(Duration.ofSeconds(5))
        .loopWait(Duration.ofSeconds(1))
        .detection(DetectionSettings.DEFAULT)
        .maximumLagOnFailoverBytes(1_048_576)
        .synchronous(SyncPolicy.ASYNCHRONOUS)
        .commitTimeout(Duration.ofSeconds(10))
        .onDiskFull(OnDiskFull.HAND_OVER)
        .diskFullLeadsAtLeast(Duration.ofMinutes(10))
        .memberSlotsTtl(Duration.ofMinutes(30))
        .maintenance(Set.of())
        .usePgRewind(true)
        .useSlots(true)
        .slots(SlotSettings.DEFAULT)
        .parameters(Collections.emptySortedMap())
        .pgHba(List.of())
        .serverKeys(ServerKeys.NONE)
        .scripts(Collections.emptySortedMap())
        .routing(RoutingSettings.NONE)
        .security(Security.OFF);
  }
}
