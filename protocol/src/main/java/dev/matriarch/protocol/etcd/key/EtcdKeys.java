package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * All keys of a cluster at one etcd revision.
 *
 * @param raftTerm etcd's Raft term in the response
 * @param initialize PostgreSQL's system identifier; an empty string during the bootstrap
 * @param config the dynamic configuration, in JSON's types
 * @param failsafe the members that a leader asks while etcd is unreachable, with their REST API
 *     URLs
 */
public record EtcdKeys(
    long revision,
    long raftTerm,
    Entry<String> initialize,
    Optional<LeaderKey> leader,
    Map<NodeId, MemberKey> members,
    Entry<Map<String, Object>> config,
    Entry<FailoverKey> failover,
    Entry<SyncKey> sync,
    Entry<List<HistoryRow>> history,
    Entry<StatusKey> status,
    Entry<Map<NodeId, String>> failsafe,
    Entry<LeavingKey> leaving) {
  public EtcdKeys {
    members = OrderedCopy.map(members);
  }

  /** The keys of a cluster that does not exist in etcd. */
  public static EtcdKeys none(long revision, long raftTerm) {
    return new EtcdKeys(
        revision,
        raftTerm,
        Entry.absent(),
        Optional.empty(),
        Map.of(),
        Entry.absent(),
        Entry.absent(),
        Entry.absent(),
        Entry.absent(),
        Entry.absent(),
        Entry.absent(),
        Entry.absent());
  }

  /** The mode that the dynamic configuration asks for. */
  public Mode mode() {
    return config.value().map(Mode::of).orElse(Mode.RUNNING);
  }
}
