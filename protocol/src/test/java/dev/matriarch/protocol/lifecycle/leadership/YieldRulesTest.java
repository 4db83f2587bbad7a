package dev.matriarch.protocol.lifecycle.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.postgres.LoginAnswer;
import dev.matriarch.protocol.postgres.LoginFault;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.Hindrance;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.status.server.SlotReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class YieldRulesTest {

  private static final LeaseView VACANT =
      new LeaseView.Vacant(Optional.of(Samples.record(Samples.TIMELINE)));

  @Test
  void theHeadStartBeginsWhenTheOtherMembersCanSuspectTheLeader() {
    assertThat(headStartAfter(Duration.ofMillis(600))).isEqualTo(Duration.ofMillis(3_400));
  }

  @Test
  void theHeadStartBeginsAtOnceAfterTheSuspicionTimeout() {
    assertThat(headStartAfter(Duration.ofSeconds(3))).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void theHolderOfASlotIsRememberedWhileItReportsNothing() {
    var node = following();
    hear(node, holder().build());
    assertThat(node.report().promotable()).isFalse();
    hear(node, unobserved(Ability.FREE));
    assertThat(node.report().promotable()).isFalse();
    hear(node, StatusBuilder.standby(DrivenNode.C, 9).build());
    assertThat(node.report().promotable()).isTrue();
  }

  @Test
  void aServerThatIsDownIsAwaitedOnlyIfItStoppedDuringTheElection() {
    for (var hasLeader : List.of(true, false)) {
      var node = following();
      hear(node, holder().build());
      if (!hasLeader) {
        node.lease(VACANT);
      }
      hear(node, unobserved(hindered(Hindrance.UNKNOWN_POSITION)));
      assertThat(node.report().promotable()).isEqualTo(hasLeader);
    }
  }

  @Test
  void aPreferredMemberThatDoesNotWinIsAwaitedUntilTheDeadline() {
    var node = following();
    hear(node, holder().build());
    node.lease(VACANT);
    node.decide();
    node.now = node.state.yielding().headStartEnd().orElseThrow().plusSeconds(14);
    node.decide();
    assertThat(node.report().promotable()).isFalse();
    node.now = node.now.plusSeconds(1);
    node.decide();
    assertThat(node.report().promotable()).isTrue();
  }

  @Test
  void aMemberThatAnOperatorForcesYieldsToNoOther() {
    var node = following();
    hear(node, holder().build());
    node.lease(VACANT);
    assertThat(node.report().promotable()).isFalse();
    var request =
        new SwitchoverRequest(
            SwitchoverRequest.Kind.FAILOVER, Optional.empty(), Optional.of(DrivenNode.A));

    node.take(new NodeInput.SwitchoverAsked(node.now, 1, request, false, Duration.ZERO));
    node.decide();

    assertThat(node.report().promotable()).isTrue();
    assertThat(node.drain(NodeEffect.ForceElection.class)).hasSize(1);
  }

  @Test
  void aRecentFailureOnlyLetsAHealthyMemberGoFirst() {
    var node = following();
    var turn = node.turn();
    turn.eligibility = turn.eligibility.backOff(node.now.plusSeconds(30));
    node.state = turn.node();
    var other = StatusBuilder.standby(DrivenNode.C, 9);
    hear(node, other.build());
    assertThat(node.report().promotable()).isFalse();
    for (var hindrance : List.of(Hindrance.CRASHED, Hindrance.REBUILDING)) {
      hear(node, other.ability(Optional.of(hindered(hindrance))).build());
      assertThat(node.report().promotable()).as(hindrance.name()).isTrue();
    }
  }

  /** A fence may restart the server, which then has no failed login yet. */
  @Test
  void failingLoginsAreRememberedThroughTheElection() {
    var node = following();
    hear(node, StatusBuilder.standby(DrivenNode.C, 9).build());
    var failed = new LoginAnswer.Failed(LoginFault.MISSING_LIBRARY, "no such file");
    node.take(new NodeInput.LoginTried(node.now, failed));
    node.now = node.now.plusSeconds(2);
    node.take(new NodeInput.LoginTried(node.now, failed));
    node.decide();
    assertThat(node.report().promotable()).isFalse();

    node.lease(VACANT);
    node.take(new NodeInput.PostmasterExited(node.now, false));
    node.see(Samples.standby());
    node.decide();
    assertThat(node.state.yielding().to()).contains(DrivenNode.C);
  }

  private static DrivenNode following() {
    var node = DrivenNode.undecided();
    node.lease(new LeaseView.Theirs(DrivenNode.B, Samples.record(Samples.TIMELINE)));
    node.see(Samples.standby());
    return node;
  }

  private static void hear(DrivenNode node, MemberStatus other) {
    node.members(
        new StatusBuilder(DrivenNode.B).running(PgRole.PRIMARY, Samples.TIMELINE).build(), other);
    node.decide();
    if (node.state.work().busy().isPresent()) {
      node.end();
    }
    node.see(Samples.standby());
  }

  private static StatusBuilder holder() {
    return StatusBuilder.standby(DrivenNode.C, 9)
        .slots(Optional.of(new SlotReport(List.of(), Set.of("cdc"))));
  }

  private static MemberStatus unobserved(Ability ability) {
    return new StatusBuilder(DrivenNode.C)
        .postgres(Optional.of(new Endpoint("c", 5432)))
        .running(PgRole.REPLICA, Samples.TIMELINE)
        .ability(Optional.of(ability))
        .build();
  }

  private static Ability hindered(Hindrance hindrance) {
    return new Ability(Set.of(hindrance), Optional.empty(), true);
  }

  /** How long a standby in synchronous mode yields if it loses its leader after this silence. */
  private static Duration headStartAfter(Duration silence) {
    var node = new DrivenNode();
    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.B, 1), new Incarnation(DrivenNode.C, 1)), 2);
    var record =
        Samples.record(Samples.TIMELINE)
            .withVoters(VoterSet.withUnknownStores(node.present), Optional.empty())
            .withSync(Optional.of(set));
    var view =
        new ElectionView(
            new LeaseView.Vacant(Optional.of(record)),
            ElectionOrders.NONE,
            Optional.of(1L),
            Set.of(),
            true,
            false,
            Optional.empty(),
            Optional.of(node.now.minus(silence)),
            Optional.empty(),
            false,
            Optional.empty(),
            Duration.ZERO,
            Optional.empty(),
            Map.of(),
            0,
            Optional.empty());
    node.take(new NodeInput.Leadership(node.now, view));
    return node.state.yielding().headStartEnd().orElseThrow().minus(node.now);
  }
}
