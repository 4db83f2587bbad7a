package dev.matriarch.protocol.node.writepath;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.node.HaPolicySpace;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which standby can succeed a leader that must step down. */
class SuccessorTest extends HaPolicySpace {
  private static final NodeId THIRD = new NodeId("c");
  private static final Ranking RANKING = new Ranking(Optional.empty(), false, false);

  @Test
  void theStandbyWithTheMostWalIsTheSuccessor() {
    assertThat(successor(false, member(OTHER, 900), member(THIRD, 950))).contains(THIRD);
    assertThat(successor(false, member(OTHER, 900), member(THIRD, 900))).contains(OTHER);
  }

  @Test
  void anIneligibleMemberIsNoSuccessor() {
    assertThat(successor(false, hindered(Hindrance.REBUILDING))).isEmpty();
    assertThat(successor(false, member(ME, 950))).isEmpty();
    assertThat(successor(false, member(OTHER, 899))).as("lacks more than the limit").isEmpty();
    assertThat(successor(false, silent(OTHER))).isEmpty();
    assertThat(successor(false, barred(OTHER))).isEmpty();
  }

  @Test
  void aStandbyThatStreamedWhenPostgresWasLastUpQualifies() {
    var requirements =
        new WritePathRules.Requirements(
            ME, Optional.of(new Lsn(1000)), Set.of(OTHER), Map.of(), Optional.empty(), 100, false);
    assertThat(
            WritePathRules.successor(List.of(silent(OTHER), silent(THIRD)), requirements, RANKING))
        .contains(OTHER);
  }

  @Test
  void theFormerLeaderTakesTheLeaseBackBeforeItsPositionIsKnown() {
    assertThat(WritePathRules.takesBack(silent(OTHER))).isTrue();
    assertThat(WritePathRules.takesBack(hindered(Hindrance.UNKNOWN_POSITION))).isTrue();
    assertThat(WritePathRules.takesBack(hindered(Hindrance.REBUILDING))).isFalse();
    assertThat(WritePathRules.takesBack(barred(OTHER))).isFalse();
  }

  @Test
  void aFullDiskExcludesASuccessorOnlyIfFreeSpaceIsRequired() {
    var full = member(OTHER, 950, new Ability(Set.of(), Optional.empty(), false));
    assertThat(successor(false, full)).contains(OTHER);
    assertThat(successor(true, full)).isEmpty();
    assertThat(successor(true, full, member(THIRD, 900))).contains(THIRD);
  }

  @Test
  void inSynchronousModeOnlyTheSetCountsAndNoLag() {
    var set = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(THIRD, 1)), 2);
    var requirements =
        new WritePathRules.Requirements(
            ME, Optional.of(new Lsn(1000)), Set.of(), Map.of(), Optional.of(set), 100, false);
    assertThat(
            WritePathRules.successor(
                List.of(member(OTHER, 990), member(THIRD, 10)), requirements, RANKING))
        .contains(THIRD);
  }

  @Test
  void theSynchronousSetQualifiesIfNoStandbyHasStreamedFromANewLeader() {
    var set = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 1)), 2);
    var members = List.of(silent(OTHER), silent(THIRD));
    assertThat(WritePathRules.successor(members, after(Set.of(), Optional.of(set)), RANKING))
        .contains(OTHER);
    assertThat(WritePathRules.successor(members, after(Set.of(THIRD), Optional.of(set)), RANKING))
        .as("it had lost the stream before")
        .isEmpty();
    assertThat(WritePathRules.successor(members, after(Set.of(), Optional.empty()), RANKING))
        .isEmpty();
  }

  @Test
  void theLastStatusOfALostPredecessorMakesItNoSuccessor() {
    var set = new SyncSet(Set.of(new Incarnation(ME, 1), new Incarnation(OTHER, 1)), 2);
    var lost = StatusBuilder.standby(OTHER, 1000).running(PgRole.PRIMARY, 1).build();
    assertThat(WritePathRules.successor(List.of(lost), after(Set.of(), Optional.of(set)), RANKING))
        .isEmpty();
  }

  private static WritePathRules.Requirements after(Set<NodeId> streamed, Optional<SyncSet> sync) {
    return new WritePathRules.Requirements(
        ME, Optional.of(new Lsn(1000)), streamed, Map.of(), sync, 100, false);
  }

  private static Optional<NodeId> successor(boolean room, MemberStatus... members) {
    return WritePathRules.successor(
        List.of(members),
        new WritePathRules.Requirements(
            ME, Optional.of(new Lsn(1000)), Set.of(), Map.of(), Optional.empty(), 100, room),
        RANKING);
  }

  private static MemberStatus member(NodeId node, long end) {
    return member(node, end, Ability.FREE);
  }

  private static MemberStatus member(NodeId node, long end, Ability ability) {
    return status(node, end, Tags.NONE, Optional.of("streaming"), ability);
  }

  private static MemberStatus hindered(Hindrance by) {
    return member(OTHER, 950, new Ability(Set.of(by), Optional.empty(), true));
  }

  private static MemberStatus silent(NodeId node) {
    return status(node, 1000, Tags.NONE, Optional.empty(), Ability.FREE);
  }

  private static MemberStatus barred(NodeId node) {
    var tags = new Tags(Map.of("nofailover", true));
    return status(node, 1000, tags, Optional.of("streaming"), Ability.FREE);
  }

  private static MemberStatus status(
      NodeId node, long end, Tags tags, Optional<String> replication, Ability ability) {
    return StatusBuilder.standby(node, end)
        .replication(replication)
        .tags(tags)
        .ability(Optional.of(ability))
        .build();
  }
}
