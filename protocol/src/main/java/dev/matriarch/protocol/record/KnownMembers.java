package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What one agent knows about the members and their addresses.
 *
 * <p>An agent that has missed several changes may not know the leader's address, and so cannot ask
 * for the record. Agents therefore send their newest chosen list with their status.
 *
 * @param file {@code cluster.members}
 * @param chosen the newest list that is known to be chosen. It is kept apart from the record, so it
 *     survives a lost voter state file
 * @param recorded the list in this agent's record, which may never be chosen
 * @param elsewhere the newest such list that another agent has reported
 * @param voters those of this agent's record
 * @param heardAt the address from which each agent last sent its status
 */
@RecordBuilder
public record KnownMembers(
    NodeId self,
    SortedMap<NodeId, Endpoint> file,
    MemberList chosen,
    MemberList recorded,
    MemberList elsewhere,
    Set<NodeId> voters,
    Map<NodeId, Endpoint> heardAt)
    implements KnownMembersBuilder.With {

  /** For an agent that has not read its record yet. */
  public static KnownMembers atStart(
      NodeId self, SortedMap<NodeId, Endpoint> file, MemberList saved) {
    return new KnownMembers(
        self, file, saved, MemberList.NONE, MemberList.NONE, Set.of(), Map.of());
  }

  /** With a chosen list that another agent has sent. */
  @Override
  public KnownMembers withChosen(MemberList list) {
    return list.revision() > chosen.revision() ? with().chosen(list).build() : this;
  }

  /** With the {@link #unconfirmed} list of another agent. */
  public KnownMembers withUnconfirmed(Optional<MemberList> list) {
    return list.filter(it -> it.revision() > elsewhere.revision())
        .map(this::withElsewhere)
        .orElse(this);
  }

  public KnownMembers withHeard(NodeId node, Endpoint address) {
    var next = new HashMap<>(heardAt);
    next.put(node, address);
    return withHeardAt(Map.copyOf(next));
  }

  /**
   * With this agent's current record. Only the leader knows that its record is chosen, but the list
   * of a majority recovery needs no vote.
   */
  public KnownMembers withRecord(ClusterRecord record, boolean isChosen) {
    var next = with().recorded(record.memberList()).voters(record.voterNodes()).build();
    return isChosen || MajorityRecovery.isBegunBy(record.memberList())
        ? next.withChosen(record.memberList())
        : next;
  }

  /**
   * The list in effect. The recorded one counts, as its leader may have failed before announcing
   * it.
   */
  public MemberList list() {
    return unconfirmed().orElse(chosen);
  }

  /** The recorded list, if it is newer than any that is known to be chosen. */
  public Optional<MemberList> unconfirmed() {
    return Optional.of(recorded).filter(it -> it.revision() > chosen.revision());
  }

  /**
   * Where to send messages. A removed member is included for as long as a quorum may need its vote.
   */
  public SortedMap<NodeId, Endpoint> addresses() {
    var all = new TreeMap<>(members());
    list()
        .former()
        .forEach((node, former) -> {
          if (voters.contains(node)) {
            all.putIfAbsent(node, former.getLast());
          }
        });
    // Until a move is known to be chosen, the member may be at either address, and an election may
    // need it there.
    all.putAll(heardAsListed(chosen));
    if (elsewhere.revision() > chosen.revision()) {
      heardAsListed(elsewhere).forEach(all::replace);
    }
    return Collections.unmodifiableSortedMap(all);
  }

  private Map<NodeId, Endpoint> heardAsListed(MemberList list) {
    var heard = new HashMap<>(list.merged(self, file));
    heard.entrySet().retainAll(heardAt.entrySet());
    return heard;
  }

  /**
   * Whether no member has this address. False while it may belong to a voter: an agent with an
   * outdated file must not take the leader for a former member.
   */
  public boolean isVacant(Endpoint address) {
    var inUse = addresses();
    return !voters.isEmpty()
        && inUse.keySet().containsAll(voters)
        && voters.stream().noneMatch(it -> address.equals(heardAt.get(it)))
        && !inUse.containsValue(address);
  }

  /**
   * The members, including this one. A survivor may have missed additions and moves, and must
   * answer those members or they could elect a second leader. Until the next change after a
   * majority recovery, agents therefore count at the address that they report.
   */
  public SortedMap<NodeId, Endpoint> members() {
    var list = list();
    var all = new TreeMap<>(list.merged(self, file));
    if (MajorityRecovery.isBegunBy(list)) {
      heardAt.forEach((node, address) -> {
        if (!node.equals(self) && !list.hasRetired(node, address)) {
          all.put(node, address);
        }
      });
    }
    return Collections.unmodifiableSortedMap(all);
  }

  /**
   * The change that adds, moves or removes a member. It also records the entries of this agent's
   * file.
   *
   * @param address empty to remove the member
   */
  public RecordChange.SetMember change(NodeId node, Optional<Endpoint> address, long term) {
    var wanted = new TreeMap<>(members());
    address.ifPresentOrElse(it -> wanted.put(node, it), () -> wanted.remove(node));
    return new RecordChange.SetMember(
        node, list().next(members(), term).next(wanted, term), list().revision());
  }
}
