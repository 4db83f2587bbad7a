package dev.matriarch.protocol.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterSet;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlotRulesTest {
  @Test
  void theHeadStartBeginsWhenTheOtherMembersCanSuspectTheLeader() {
    assertThat(headStartAfter(Duration.ofMillis(600))).isEqualTo(Duration.ofMillis(3_400));
  }

  @Test
  void theHeadStartBeginsAtOnceAfterTheSuspicionTimeout() {
    assertThat(headStartAfter(Duration.ofSeconds(3))).isEqualTo(Duration.ofSeconds(2));
  }

  /** How long a standby in synchronous mode yields if it loses its leader after this silence. */
  private static Duration headStartAfter(Duration silence) {
    var node = new DrivenNode();
    var set =
        new SyncSet(Set.of(new Incarnation(DrivenNode.B, 1), new Incarnation(DrivenNode.C, 1)), 2);
    var record =
        Samples.record(Samples.TIMELINE)
            .withVoters(VoterSet.ofUnheard(node.present), Optional.empty())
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
            Optional.of(node.now.minus(silence)));
    node.take(new NodeInput.Leadership(node.now, view));
    return node.state.slots().yieldsUntil().orElseThrow().minus(node.now);
  }
}
