package dev.matriarch.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SuccessorRulesTest {
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId C = new NodeId("c");

  @Test
  void whoHoldsTheMostIsFirstThenThePriorityThenTheName() {
    assertThat(best(member(B, 900, 2), member(C, 901, 1))).contains(C);
    assertThat(best(member(B, 900, 1), member(C, 900, 2))).contains(C);
    assertThat(best(member(C, 900, 1), member(B, 900, 1))).contains(B);
  }

  @Test
  void neitherTheLeaderNorWhoMustNotLeadIsTaken() {
    assertThat(best(member(A, 900, 1), member(B, 900, 0))).isEmpty();
  }

  @Test
  void whoeverAsksSaysWhoIsAbleAndWhatTheyHold() {
    var members = List.of(member(B, 900, 1), member(C, 901, 1));
    var own = SuccessorRules.BY_REPORTED_POSITION;
    assertThat(SuccessorRules.best(A, members, it -> it.node().equals(B), own)).contains(B);
    var known = Map.of(B, 950, C, 940);
    var confirmed = Comparator.comparing((MemberStatus it) -> known.get(it.node()));
    assertThat(SuccessorRules.best(A, members, _ -> true, confirmed)).contains(B);
  }

  @Test
  void aLeaderThatStopsPassesOverAStandbyWithMuchToReplay() {
    var address = new Endpoint("127.0.0.1", 5432);
    var end = 1L << 30;
    var members =
        List.of(
            StatusBuilder.standby(B, end + 1)
                .replayed(0)
                .streaming()
                .postgres(Optional.of(address))
                .build(),
            StatusBuilder.standby(C, end).streaming().postgres(Optional.of(address)).build());

    assertThat(SuccessorRules.atShutdown(A, members, Set.of(), Optional.empty())).contains(C);
  }

  @Test
  void atACleanStopThePriorityOutranksTheLastReportedPosition() {
    var access = Optional.of(new Access(Set.of(A), Set.of(), true, false));
    var connected =
        Optional.of(
            new Ability(
                Set.of(),
                Optional.empty(),
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                access));
    var members =
        List.of(
            StatusBuilder.standby(B, 901).ability(connected).build(),
            StatusBuilder.standby(C, 900)
                .ability(connected)
                .tags(new Tags(Map.of("failover_priority", 2)))
                .build());

    assertThat(SuccessorRules.atShutdown(A, members, Set.of(B, C), Optional.empty())).contains(C);
  }

  private static Optional<NodeId> best(MemberStatus... members) {
    return SuccessorRules.best(A, List.of(members), _ -> true, SuccessorRules.BY_REPORTED_POSITION);
  }

  private static MemberStatus member(NodeId node, long received, int priority) {
    return StatusBuilder.standby(node, received)
        .tags(new Tags(Map.of("failover_priority", priority)))
        .build();
  }
}
