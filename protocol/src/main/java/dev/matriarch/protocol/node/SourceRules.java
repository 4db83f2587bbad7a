package dev.matriarch.protocol.node;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/** Chooses the source of a clone, and decides when a clone or rewind is aborted. */
public final class SourceRules {
  /**
   * Long enough to survive a brief network outage, because an aborted clone starts over. Not
   * longer, because commits may be waiting for this node.
   */
  public static final Duration SILENCE_MAX = Duration.ofSeconds(10);

  /** Time for an operator to correct the login for pg_rewind, which costs less than a clone. */
  public static final Duration REFUSAL_MAX = Duration.ofMinutes(5);

  private SourceRules() {}

  /**
   * Whether a member is cloned because the source keeps refusing the login for pg_rewind. Its data
   * is not moved aside for a clone that would be refused too.
   */
  public static boolean clonesInstead(Duration refusedFor, boolean admitsClone) {
    return admitsClone && refusedFor.compareTo(REFUSAL_MAX) >= 0;
  }

  /**
   * The standby to clone instead of the leader: one with the {@code clonefrom} tag, or one on the
   * local site if the leader is elsewhere. The local site goes first, then the tag, then the most
   * WAL.
   *
   * @param self the member that needs the copy
   * @param site the site of {@code self}
   * @param members the latest status of each reachable member
   */
  public static Optional<NodeId> cloneSource(
      NodeId self, Optional<String> site, int timeline, Collection<MemberStatus> members) {
    Predicate<MemberStatus> isLocal = it -> site.isPresent() && it.tags().site().equals(site);
    var leaderIsLocal = members.stream().anyMatch(isLocal.and(it -> it.role().leads()));
    Predicate<MemberStatus> isTagged = it -> it.tags().cloneFrom();
    return members.stream()
        .filter(leaderIsLocal ? isTagged.and(isLocal) : isTagged.or(isLocal))
        .filter(it -> !it.node().equals(self) && !it.tags().isDelayed())
        .filter(it -> it.streams() && it.state() == PgState.RUNNING)
        .filter(it -> it.timeline().equals(Optional.of(timeline)))
        .max(
            Comparator.comparing(isLocal::test)
                .thenComparing(isTagged::test)
                .thenComparing(Ranking.BY_REPORTED_POSITION)
                .thenComparing(MemberStatus::node))
        .map(MemberStatus::node);
  }

  /**
   * Returns why a running clone or rewind must be aborted, or empty if it may continue.
   *
   * @param behind the leader that the new standby was going to follow
   * @param leader the current leader, if known
   * @param silence how long {@code source} has sent neither data nor a response
   */
  public static Optional<String> reasonToAbort(
      NodeId source, NodeId behind, Optional<NodeId> leader, Duration silence) {
    var successor = leader.filter(it -> !it.equals(behind));
    if (successor.isPresent()) {
      return Optional.of("the leader has changed to %s from %s".formatted(successor.get(), behind));
    }
    return silence.compareTo(SILENCE_MAX) >= 0
        ? Optional.of(
            "%s has sent no data and no response for %d s".formatted(source, silence.toSeconds()))
        : Optional.empty();
  }
}
