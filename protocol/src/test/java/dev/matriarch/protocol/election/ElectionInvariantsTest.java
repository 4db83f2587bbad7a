package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.A;
import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.record.Version;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Each test acts as a faulty rule on a voter that has stored term 5 and promised term 7. */
class ElectionInvariantsTest {
  private final Bench node =
      Bench.following(B).hears(new ElectionMessage.Prepare(ballot(7, C), Optional.empty(), false));
  private final Transition turn = new Transition(node.machine, node.state, node.now, Duration.ZERO);

  @Test
  void aLowerPromiseFailsTheStep() {
    turn.voter = turn.voter.promising(ballot(6, B));

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("ballot never decreases");
  }

  @Test
  void anOlderRecordFailsTheStep() {
    turn.voter = turn.voter.accepting(Bench.value(ballot(4, B), 1, Bench.record(4, B, 3)));

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("record never decreases");
  }

  @Test
  void aRecordBelowThePromiseFailsTheStep() {
    turn.voter = turn.voter.accepting(Bench.value(ballot(6, B), 1, Bench.record(6, B, 3)));

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("below the promised");
  }

  @Test
  void aFenceThatWasNotReportedFailsTheStep() {
    turn.voter = turn.voter.fenced(true);

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("is fenced before");
  }

  @Test
  void anUnsavedPromiseFailsTheStep() {
    VoterRules.sendPromise(turn, ballot(8, B));

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("a promise is saved");
  }

  @Test
  void anUnsavedRecordFailsTheStep() {
    turn.send(C, new ElectionMessage.Accepted(A, Bench.store(A), new Version(ballot(7, C), 1)));

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("a record is saved");
  }

  @Test
  void aWinBelowThePromiseFailsTheStep() {
    turn.role = Bench.leading().leader();

    assertThatIllegalStateException()
        .isThrownBy(turn::end)
        .withMessageContaining("no later ballot");
  }
}
