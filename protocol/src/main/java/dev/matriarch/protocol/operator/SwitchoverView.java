package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.sync.SyncMode;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * What the leader knows when it is asked to hand over.
 *
 * @param primary whether this node leads, and its PostgreSQL is the primary on the record's
 *     timeline
 * @param written the end of its WAL
 * @param others all other members that are heard
 * @param confirmed how much the standbys that stream from here have on disk, by the same look at
 *     PostgreSQL as {@code written}; a standby's own word may be a second old
 * @param sync the record's synchronous set
 * @param mode as configured
 * @param lagMaxBytes how much WAL a candidate may lack
 * @param storeFailure why the leader's calls to etcd fail, if they do
 * @param promotes false in a standby cluster, whose next leader remains a standby
 */
public record SwitchoverView(
    NodeId self,
    boolean primary,
    Optional<Lsn> written,
    SortedMap<NodeId, MemberStatus> others,
    Map<NodeId, Lsn> confirmed,
    Optional<SyncSet> sync,
    SyncMode mode,
    long lagMaxBytes,
    boolean paused,
    Optional<String> storeFailure,
    boolean promotes) {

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
