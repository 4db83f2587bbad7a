package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.sync.SyncMode;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * What the leader knows when a switchover is requested.
 *
 * @param primary whether this node is the leader, and its PostgreSQL is the primary on the record's
 *     timeline
 * @param written the end of its WAL
 * @param others the other reachable members
 * @param confirmed the flushed positions of its standbys, from the same observation as {@code
 *     written}; a standby's own report may be a second old
 * @param sync the record's synchronous set
 * @param mode the configured synchronous mode
 * @param lagMaxBytes the maximum replication lag of a candidate
 * @param storeFailure why the leader's calls to etcd fail, if they do
 * @param promotes false in a standby cluster, whose next leader remains a standby
 * @param duties the leader's own
 * @param logicalSlots those of the leader that the cluster is to keep
 * @param site the leader's
 */
@RecordBuilder
public record SwitchoverView(
    NodeId self,
    boolean primary,
    Optional<Lsn> written,
    SortedMap<NodeId, MemberStatus> others,
    Map<NodeId, Lsn> confirmed,
    Optional<SyncSet> sync,
    SyncMode mode,
    long lagMaxBytes,
    Optional<String> storeFailure,
    boolean promotes,
    PrimaryDuties duties,
    Set<String> logicalSlots,
    Optional<String> site)
    implements SwitchoverViewBuilder.With {

  SwitchoverView withoutLagLimit() {
    return withLagMaxBytes(Long.MAX_VALUE);
  }

  boolean isSynchronous(MemberStatus member) {
    return sync.filter(member::isIn).isPresent();
  }

  /** WAL that is not known to be on the member's disk, bytes. */
  long lagBytes(MemberStatus member) {
    var held = Optional.ofNullable(confirmed.get(member.node())).or(member::newest);
    return written.isEmpty() || held.isEmpty()
        ? Long.MAX_VALUE
        : Math.max(0, written.get().bytes() - held.get().bytes());
  }
}
