package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.EarlyFollowers;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Before a leader hands over, the other standbys go to its successor, which still is a standby
 * itself: when that leads, the first commits need not wait until one of them has connected.
 *
 * <p>The leader says who is to go. The successor makes the slots for them, and says that it is
 * ready; then they go.
 */
public final class EarlyFollowing {
  private static final int MEMBERS_MAX = 3;

  /** It comes in while the successor hears that it is to lead. */
  private static final long LITTLE_BYTES = 1 << 20;

  private EarlyFollowing() {}

  /**
   * Who is to go; empty where commits would miss them, or where one of them could later confirm
   * what it does not have.
   *
   * <p>That takes a standby with WAL that the new primary lacks, and that no promise has fenced
   * (PostgreSQL's first word to its upstream is how far it has replayed). If the leader dies
   * meanwhile, the successor of a set of three needs the word of one of the other two: either the
   * old leader's, which has all there ever was, or the standby's own.
   *
   * @param members all that are heard
   * @param sync the record's synchronous set
   */
  public static Optional<EarlyFollowers> of(
      NodeId successor, Collection<MemberStatus> members, Optional<SyncSet> sync) {
    // A cascade stays as it is. With the successor inside of one, its streams would form a cycle.
    if (members.stream()
        .anyMatch(it -> it.node().equals(successor) && isBehindStandby(it, members))) {
      return Optional.empty();
    }
    var others =
        members.stream()
            .filter(it -> it.streams() && !it.tags().isDelayed() && !isBehindStandby(it, members))
            .map(MemberStatus::node)
            .filter(it -> !it.equals(successor))
            .collect(Collectors.toUnmodifiableSet());
    return others.isEmpty() || sync.filter(it -> !allows(it, successor, others)).isPresent()
        ? Optional.empty()
        : Optional.of(new EarlyFollowers(successor, others));
  }

  private static boolean isBehindStandby(MemberStatus member, Collection<MemberStatus> members) {
    var parent =
        member.upstream().filter(it -> member.tags().replicateFrom().equals(Optional.of(it)));
    return members.stream()
        .anyMatch(it -> parent.equals(Optional.of(it.node())) && !it.role().leads());
  }

  private static boolean allows(SyncSet set, NodeId successor, Set<NodeId> others) {
    var members = set.members().stream().map(Incarnation::node).collect(Collectors.toSet());
    return set.copies() <= 2
        && members.size() <= MEMBERS_MAX
        && members.contains(successor)
        && members.containsAll(others);
  }

  /**
   * Whether the leader may let its lease go once it has written its last WAL: all commits wait for
   * the successor, which lacks little of the rest.
   *
   * @param gone who streams from the successor already
   */
  public static boolean isClose(
      NodeId successor, Optional<EarlyFollowers> gone, SwitchoverView leader) {
    var waitedFor =
        leader.sync().stream()
            .flatMap(it -> it.members().stream())
            .map(Incarnation::node)
            .filter(it -> !it.equals(leader.self()))
            .filter(it -> gone.filter(early -> early.standbys().contains(it)).isEmpty())
            .collect(Collectors.toSet());
    return waitedFor.equals(Set.of(successor))
        && Optional.ofNullable(leader.others().get(successor))
            .filter(it -> leader.lagBytes(it) <= LITTLE_BYTES)
            .isPresent();
  }

  /** Whether others are to stream from {@code self} before it leads. */
  public static boolean isSuccessor(NodeId self, Optional<MemberStatus> leader) {
    return leader
        .flatMap(MemberStatus::earlyFollowers)
        .filter(it -> it.successor().equals(self))
        .isPresent();
  }
}
