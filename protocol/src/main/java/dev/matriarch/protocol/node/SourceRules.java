package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.SuccessorRules;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;

/** When a node stops copying another one's data, or rewinding to them. */
public final class SourceRules {
  /** More than a moment's cut, for a copy begins anew; commits may wait for this node, though. */
  public static final Duration SILENCE_MAX = Duration.ofSeconds(10);

  private SourceRules() {}

  /**
   * Whom to copy in the leader's place, so that it has less to do: a member with the tag {@code
   * clonefrom} that streams on the timeline of the record. Of several the one with the most WAL is
   * taken, since what it lacks is sent by the leader.
   *
   * @param self that needs the copy
   * @param members as heard last
   */
  public static Optional<NodeId> copied(
      NodeId self, int timeline, Collection<MemberStatus> members) {
    return members.stream()
        .filter(it -> !it.node().equals(self) && it.tags().cloneFrom())
        .filter(it -> it.streams() && it.state() == PgState.RUNNING)
        .filter(it -> it.timeline().equals(Optional.of(timeline)))
        .max(SuccessorRules.BY_OWN_WORD.thenComparing(MemberStatus::node))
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
