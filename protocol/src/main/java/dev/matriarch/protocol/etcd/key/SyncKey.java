package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Patroni's sync key: the synchronous set, by member name.
 *
 * @param quorum how many standbys may lack an acknowledged commit. Any {@code quorum + 1} members
 *     of the set, which includes the leader, have all commits between them
 */
public record SyncKey(Optional<NodeId> leader, Set<NodeId> standbys, int quorum) {
  public SyncKey {
    standbys = OrderedCopy.set(standbys);
  }

  public Set<NodeId> members() {
    var names = new HashSet<>(standbys);
    leader.ifPresent(names::add);
    return names;
  }

  /**
   * The set in the form of the built-in election; empty in asynchronous mode. If a commit needs
   * only one copy, only the leader is certain to have it.
   */
  public Optional<SyncSet> set() {
    var copies = members().size() - quorum;
    return leader.map(it ->
        copies < 2
            ? new SyncSet(Set.of(Incarnation.ofMember(it)), 1)
            : new SyncSet(
                members().stream().map(Incarnation::ofMember).collect(Collectors.toSet()), copies));
  }
}
