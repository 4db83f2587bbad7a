package dev.matriarch.protocol.lifecycle.turn;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.lifecycle.DrivenNode;
import dev.matriarch.protocol.lifecycle.Samples;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.StoreId;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each test acts as a faulty rule. */
class NodeInvariantsTest {
  private static final Optional<Ballot> BALLOT =
      Optional.of(new Ballot(5, DrivenNode.B, new StoreId("b")));
  private final DrivenNode node = DrivenNode.undecided();

  @Test
  void aFenceThatWasNotRequestedIsNotReported() {
    assertThatIllegalStateException()
        .isThrownBy(this::reportFence)
        .withMessageContaining("that requested it");
  }

  @Test
  void aSampledPositionIsNotReportedAsFenced() {
    node.see(Samples.standby());
    node.orders(new ElectionOrders(BALLOT, Optional.empty(), Optional.empty()));

    assertThatIllegalStateException()
        .isThrownBy(this::reportFence)
        .withMessageContaining("measured position");
  }

  private void reportFence() {
    var fenced =
        new LocalPostgres.Replication(
            Optional.of(1L), BALLOT, Optional.empty(), false, Set.of(), Optional.empty());
    var report =
        new LocalPostgres(
            true,
            Optional.of(true),
            Optional.empty(),
            Optional.of(new Position(3, new Lsn(100))),
            Optional.of(Samples.ID),
            1,
            0,
            fenced);
    NodeInvariants.checkReport(node.state, report, node.now);
  }
}
