package dev.matriarch.protocol.lifecycle.report;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.candidate.Ranking;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.PrimaryDuties;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DutyRulesTest {

  private static final PrimaryDuties FINE =
      new PrimaryDuties(true, Optional.empty(), Optional.empty());
  private static final PrimaryDuties NO_ADDRESS =
      new PrimaryDuties(true, Optional.of("no address"), Optional.empty());
  private static final PrimaryDuties NO_ARCHIVE =
      new PrimaryDuties(true, Optional.empty(), Optional.of("no archive"));

  private static MemberStatus member(NodeId node, PrimaryDuties duties, String... slots) {
    var ability =
        new Ability(
            Set.of(),
            Optional.empty(),
            true,
            Optional.empty(),
            Optional.of(duties),
            Optional.empty(),
            Optional.of(1));
    return StatusBuilder.standby(node, 100)
        .ability(Optional.of(ability))
        .slots(Optional.of(new SlotReport(List.of(), Set.of(slots))))
        .build();
  }

  private static Optional<NodeId> best(MemberStatus... members) {
    return Ranking.forSwitchover(Optional.empty())
        .best(A, List.of(members), _ -> true, Ranking.BY_REPORTED_POSITION);
  }

  @Test
  void slotsComeBeforeTheAddressAndTheAddressBeforeTheArchive() {
    assertThat(best(member(B, FINE), member(C, NO_ADDRESS, "cdc"))).contains(C);
    assertThat(best(member(B, NO_ADDRESS), member(C, NO_ARCHIVE))).contains(C);
    assertThat(best(member(B, NO_ARCHIVE), member(C, FINE))).contains(C);
    assertThat(best(member(B, NO_ADDRESS), member(C, NO_ADDRESS))).contains(B);
  }

  @Test
  void aCandidateOnTheLeadersSiteNeedsAVirtualIpIfTheLeaderHasOne() {
    var node = new DrivenNode();
    node.lease(new LeaseView.Theirs(B, Samples.record(Samples.TIMELINE)));
    node.members(member(B, PrimaryDuties.NONE));
    assertThat(DutyRules.problems(node.state)).isEmpty();

    node.members(member(B, FINE));
    assertThat(DutyRules.of(node.state).failures())
        .isEqualTo(DutyRules.problems(node.state).map(it -> it.text()).toList())
        .singleElement()
        .asString()
        .contains("virtual_ip is not set");

    for (var tags :
        List.of(new Tags(Map.of(), Optional.of("far")), Tags.NONE.with("nofailover", true))) {
      node.tags = tags;
      node.decide();
      assertThat(DutyRules.of(node.state).failures()).isEmpty();
    }
  }
}
