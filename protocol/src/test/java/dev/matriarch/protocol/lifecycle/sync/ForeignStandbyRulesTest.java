package dev.matriarch.protocol.lifecycle.sync;

import static dev.matriarch.protocol.lifecycle.DrivenNode.A;
import static dev.matriarch.protocol.lifecycle.DrivenNode.B;
import static dev.matriarch.protocol.lifecycle.DrivenNode.C;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.CommitAnswer;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.StatusBuilder;
import dev.matriarch.protocol.sync.IncarnationName;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The leader a compares the connections in b's name with b's report. */
class ForeignStandbyRulesTest {
  private static final Incarnation MEMBER = new Incarnation(B, 1);
  private static final SyncSet BOTH = new SyncSet(Set.of(new Incarnation(A, 1), MEMBER), 2);

  private final DrivenNode node = new DrivenNode();

  @Test
  void aConnectionThatTheMemberDeniesIsReportedAfterThreeSeconds() {
    assertThat(secondsUntilMisused(_ -> idle(), MEMBER)).contains(3);
    assertThat(ForeignStandbyRules.conditions(node.state, node.now))
        .singleElement()
        .matches(it -> it.text().contains("does not use b") && it.text().contains("at 10.0.0.9"));
  }

  @Test
  void aSecondConnectionWithTheSameNameIsReported() {
    assertThat(secondsUntilMisused(_ -> idle().streaming(), MEMBER, MEMBER)).contains(3);
  }

  @Test
  void aConnectionOfAMemberThatStreamsFromAnotherIsReported() {
    assertThat(secondsUntilMisused(_ -> idle().streaming().upstream(C), MEMBER)).contains(3);
  }

  @Test
  void aConnectionOfEarlierDataThatIsStillInTheSetIsReported() {
    assertThat(secondsUntilMisused(_ -> idle().streaming().incarnation(2), MEMBER)).contains(3);
  }

  @Test
  void aShortGapInTheReportsDoesNotRestartTheWait() {
    assertThat(secondsUntilMisused(second -> second % 2 == 0 ? idle() : starting(), MEMBER))
        .contains(4);
  }

  @Test
  void aMemberThatReconnectsOftenIsNoMismatch() {
    assertThat(secondsUntilMisused(second -> second % 3 == 0 ? idle().streaming() : idle(), MEMBER))
        .isEmpty();
  }

  @Test
  void aServerThatStreamsBeforeItAcceptsConnectionsIsNoMismatch() {
    assertThat(secondsUntilMisused(second -> second < 2 ? idle() : starting(), MEMBER)).isEmpty();
  }

  @Test
  void theLastReportOfAnUnreachableAgentIsNoMismatch() {
    node.present = Set.of(A, C);
    assertThat(secondsUntilMisused(_ -> idle(), MEMBER)).isEmpty();
  }

  @Test
  void aPatroniMemberWithoutAReplicationStateIsNoMismatch() {
    assertThat(secondsUntilMisused(_ -> idle().ability(Optional.empty()), MEMBER)).isEmpty();
  }

  @Test
  void aNameThatCannotConfirmCommitsIsNoMismatch() {
    assertThat(secondsUntilMisused(_ -> idle(), Incarnation.ofMember(B))).isEmpty();
  }

  private static StatusBuilder idle() {
    return StatusBuilder.standby(B, 1000).ability(Optional.of(Ability.FREE));
  }

  private static StatusBuilder starting() {
    return new StatusBuilder(B).starting(Samples.ID);
  }

  private Optional<Integer> secondsUntilMisused(
      IntFunction<StatusBuilder> report, Incarnation... connected) {
    node.leadsAsPrimary(Samples.quorumRecord(A, BOTH));
    var role = new InstanceStatus.Primary(Samples.TIMELINE, new Lsn(9), new Lsn(9));
    var senders = Stream.of(connected).map(ForeignStandbyRulesTest::sender).toList();
    var status =
        new InstanceStatus(Samples.ID, 150_000, Instant.EPOCH, role, List.of(), senders, List.of());
    for (var second = 0; second < 20; second++) {
      node.members(report.apply(second).build());
      node.see(new Observation.Seen.Up(status, false));
      for (var commit : node.drain(NodeEffect.TryCommit.class)) {
        node.take(
            new NodeInput.CommitTried(node.now, commit.attempt(), new CommitAnswer.Idle(Lsn.ZERO)));
      }
      if (!ForeignStandbyRules.misused(node.state, node.now).isEmpty()) {
        return Optional.of(second);
      }
      node.now = node.now.plusSeconds(1);
    }
    return Optional.empty();
  }

  private static InstanceStatus.WalSender sender(Incarnation name) {
    var at = Optional.of(new Lsn(9));
    return new InstanceStatus.WalSender(
        "",
        IncarnationName.format(name),
        Optional.of("10.0.0.9"),
        "streaming",
        "",
        0,
        at,
        at,
        at,
        at);
  }
}
