package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Chooses the successor of a leader that steps down, from the members' reported status. */
public final class SuccessorRules {
  /** Orders members by their reported WAL position, which may be a second old. */
  public static final Comparator<MemberStatus> BY_REPORTED_POSITION =
      Comparator.comparing(it -> it.newest().orElse(Lsn.ZERO));

  /** Smaller differences in replay change from one status to the next. */
  private static final long REPLAY_STEP_BYTES = 32L << 20;

  /** Ranks a member higher the less WAL it must replay before its promotion. */
  public static final Comparator<MemberStatus> BY_REPLAY =
      Comparator.comparingLong(it -> -it.toReplay() / REPLAY_STEP_BYTES);

  private SuccessorRules() {}

  /**
   * The successor of a leader that stops cleanly. It sends all WAL to every standby first, so the
   * synchronous ones, which the operator chose, are preferred whatever they last reported. So is a
   * higher priority, among those that are known to be connected.
   *
   * @param streamed who streamed when the stop began: standbys report its end at different times
   */
  public static Optional<NodeId> atShutdown(
      NodeId leader,
      Collection<MemberStatus> members,
      Set<NodeId> streamed,
      Optional<SyncSet> sync) {
    return best(
        leader,
        members,
        it -> it.streams() || streamed.contains(it.node()),
        Comparator.comparing((MemberStatus it) -> it.inability().isEmpty())
            .thenComparing(it -> sync.filter(it::isIn).isPresent())
            .thenComparing(BY_REPLAY)
            .thenComparingInt(it ->
                streamed.contains(it.node()) && Access.works(it, leader)
                    ? it.tags().failoverPriority()
                    : 0)
            .thenComparing(BY_REPORTED_POSITION));
  }

  /** As {@link #best}, among the members that would accept writes soonest after a failure. */
  public static Optional<NodeId> soonest(
      NodeId leader,
      Collection<MemberStatus> members,
      Predicate<MemberStatus> able,
      ReplayLead lead,
      Comparator<MemberStatus> byWal) {
    var others = members.stream().filter(it -> !it.node().equals(leader)).filter(able).toList();
    return best(leader, members, lead.soonest(others)::contains, byWal);
  }

  /**
   * Chooses the member with the most WAL. Ties go to the higher priority, then the leader's site,
   * then the first name. A member is skipped if another {@linkplain MemberStatus#isPreferredTo is
   * preferred}.
   *
   * @param able the caller's condition for a candidate, in addition to its tags
   * @param byWal ranks the better candidate higher
   */
  public static Optional<NodeId> best(
      NodeId leader,
      Collection<MemberStatus> members,
      Predicate<MemberStatus> able,
      Comparator<MemberStatus> byWal) {
    var site =
        members.stream()
            .filter(it -> it.node().equals(leader))
            .findAny()
            .flatMap(it -> it.tags().site());
    var candidates =
        members.stream()
            .filter(it -> !it.node().equals(leader) && it.tags().mayLead())
            .filter(able)
            .toList();
    return candidates.stream()
        .filter(it ->
            candidates.stream()
                .noneMatch(other -> other.isPreferredTo(it.readySlots(), it.duties())))
        .max(
            byWal
                .thenComparingInt(it -> it.tags().failoverPriority())
                .thenComparing(it -> site.isPresent() && it.tags().site().equals(site))
                .thenComparing(MemberStatus::node, Comparator.reverseOrder()))
        .map(MemberStatus::node);
  }
}
