package dev.matriarch.protocol.status;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.SyncSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Who should lead next in place of a leader that goes, by what is known of the others. */
public final class SuccessorRules {
  /** How much WAL members have by their own word, which may be a second old. */
  public static final Comparator<MemberStatus> BY_OWN_WORD =
      Comparator.comparing(it -> it.newest().orElse(Lsn.ZERO));

  /** Smaller differences in replay change from one status to the next. */
  private static final long REPLAY_STEP_BYTES = 32L << 20;

  /** The less WAL a member must replay before its promotion, the greater. */
  public static final Comparator<MemberStatus> BY_REPLAY =
      Comparator.comparingLong(it -> -it.toReplay() / REPLAY_STEP_BYTES);

  private SuccessorRules() {}

  /**
   * The successor of a leader that stops cleanly. It sends all WAL to every standby first, so the
   * synchronous ones, which the operator chose, are preferred whatever they last reported.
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
            .thenComparing(BY_OWN_WORD));
  }

  /**
   * The one with the most WAL; of equals the one with the higher priority, then one on the leader's
   * site, then the first by name. A member that would lose a logical slot which another has is
   * passed over.
   *
   * @param able who could take over, beside that the tags must allow it: that depends on why the
   *     leader goes
   * @param byWal the more, the greater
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
        .filter(
            it -> candidates.stream().noneMatch(other -> other.couldKeepMoreSlots(it.readySlots())))
        .max(
            byWal
                .thenComparingInt(it -> it.tags().failoverPriority())
                .thenComparing(it -> site.isPresent() && it.tags().site().equals(site))
                .thenComparing(MemberStatus::node, Comparator.reverseOrder()))
        .map(MemberStatus::node);
  }
}
