package dev.matriarch.protocol.operator;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.failover.EarlyFollowers;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Before a switchover, moves the other standbys to the successor while it is still a standby. Its
 * first commits as primary then need not wait for a standby to connect.
 *
 * <p>The leader names the standbys. The successor creates their slots and reports that it is ready,
 * and then they move.
 */
public final class EarlyFollowing {
  /** This much WAL arrives in the time that the successor needs to learn of the released lease. */
  private static final long LITTLE_BYTES = 1 << 20;

  private EarlyFollowing() {}

  /**
   * Returns the standbys that move: in synchronous mode the members of the set, and none if the
   * leader's commits need more than the successor.
   *
   * <p>A standby first reports its replay position to its upstream, so an unfenced standby with WAL
   * that the new primary lacks would acknowledge falsely. Two copies of each commit rule that out
   * for the members of the set. If the leader dies meanwhile, the winner needs promises from all of
   * them but one: from the old leader, which has all WAL, or from every standby, which is then
   * fenced.
   *
   * @param members the reachable members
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
            .filter(it -> sync.isEmpty() || allows(sync.get(), successor, it))
            .collect(Collectors.toUnmodifiableSet());
    return others.isEmpty() ? Optional.empty() : Optional.of(new EarlyFollowers(successor, others));
  }

  private static boolean isBehindStandby(MemberStatus member, Collection<MemberStatus> members) {
    var parent =
        member.upstream().filter(it -> member.tags().replicateFrom().equals(Optional.of(it)));
    return members.stream()
        .anyMatch(it -> parent.equals(Optional.of(it.node())) && !it.role().leads());
  }

  private static boolean allows(SyncSet set, NodeId successor, NodeId standby) {
    return set.copies() <= 2 && set.names(successor) && set.names(standby);
  }

  /**
   * Whether the leader may release the lease as soon as its last WAL is written, before it is sent.
   * That holds if all commits wait for the successor, and the successor has little lag.
   *
   * @param moved the standbys that already stream from the successor
   */
  public static boolean isClose(
      NodeId successor, Optional<EarlyFollowers> moved, SwitchoverView leader) {
    var waitedFor =
        leader.sync().stream()
            .flatMap(it -> it.members().stream())
            .map(Incarnation::node)
            .filter(it -> !it.equals(leader.self()))
            .filter(it -> moved.filter(early -> early.standbys().contains(it)).isEmpty())
            .collect(Collectors.toSet());
    return waitedFor.equals(Set.of(successor))
        && Optional.ofNullable(leader.others().get(successor))
            .filter(it -> leader.lagBytes(it) <= LITTLE_BYTES)
            .isPresent();
  }

  /** Whether standbys have been told to move to a successor that is not the primary yet. */
  public static boolean isUnderWay(Stream<MemberStatus> members) {
    return members.anyMatch(it -> it.earlyFollowers().isPresent());
  }

  /** Whether the leader has told other standbys to move to {@code self}. */
  public static boolean isSuccessor(NodeId self, Optional<MemberStatus> leader) {
    return leader
        .flatMap(MemberStatus::earlyFollowers)
        .filter(it -> it.successor().equals(self))
        .isPresent();
  }
}
