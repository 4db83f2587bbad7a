package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.SuccessorRules;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/** When a node stops copying another one's data, or rewinding to them. */
public final class SourceRules {
  /** More than a moment's cut, for a copy begins anew; commits may wait for this node, though. */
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
   * @param self that needs the copy
   * @param site of {@code self}
   * @param members as heard last
   */
  public static Optional<NodeId> copied(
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
                .thenComparing(SuccessorRules.BY_OWN_WORD)
                .thenComparing(MemberStatus::node))
        .map(MemberStatus::node);
  }

  /**
   * Judges one look.
   *
   * @param behind whom the data are to follow: the source itself, if it leads
   * @param leader who leads, as far as is known here
   * @param silence for how long neither data nor an answer has come from {@code source}
   * @return why to end; empty: go on
   */
  public static Optional<String> whyEnd(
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
