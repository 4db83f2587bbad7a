package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The names and agent addresses of the members, as set by the {@code member} commands. It says
 * where messages go and who may be given a vote; quorums are counted only by {@link VoterSet}.
 *
 * @param revision higher in each later list
 * @param former the addresses that each name has had, oldest first. They mark the outdated entries
 *     of configuration files
 */
public record MemberList(
    long revision,
    SortedMap<NodeId, Endpoint> addresses,
    SortedMap<NodeId, List<Endpoint>> former) {

  /** The list of a cluster whose members are known only from the configuration files. */
  public static final MemberList NONE = new MemberList(0, new TreeMap<>(), new TreeMap<>());

  public MemberList {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    former = Collections.unmodifiableSortedMap(new TreeMap<>(former));
  }

  public boolean hasRemoved(NodeId node) {
    return former.containsKey(node) && !addresses.containsKey(node);
  }

  /** Whether the member was removed, or has left this address. */
  public boolean hasRetired(NodeId node, Endpoint address) {
    return hasRemoved(node) || former.getOrDefault(node, List.of()).contains(address);
  }

  /**
   * The members for an agent with this {@code cluster.members}. An entry of the file applies unless
   * it is retired, so members can still be added and moved by editing the files. The agent's own
   * entry always applies.
   */
  public SortedMap<NodeId, Endpoint> merged(NodeId self, Map<NodeId, Endpoint> file) {
    var all = new TreeMap<>(addresses);
    file.forEach((node, address) -> {
      if (node.equals(self) || !hasRetired(node, address)) {
        all.put(node, address);
      }
    });
    return Collections.unmodifiableSortedMap(all);
  }

  /**
   * The next list, with exactly these members.
   *
   * @param term of the leader. After a {@link MajorityRecovery} it puts the revision above any that
   *     the lost members may have used
   */
  MemberList next(SortedMap<NodeId, Endpoint> members, long term) {
    var retired = new TreeMap<>(former);
    addresses.forEach((node, address) ->
        retired.merge(
            node,
            List.of(address),
            (old, last) -> Stream.concat(old.stream(), last.stream()).toList()));
    retired.replaceAll(
        (node, all) -> all.stream().filter(it -> !it.equals(members.get(node))).toList());
    retired.values().removeIf(List::isEmpty);
    return new MemberList(Math.max(revision, term) + 1, members, retired);
  }
}
