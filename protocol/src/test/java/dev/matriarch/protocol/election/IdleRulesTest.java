package dev.matriarch.protocol.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.Succession;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IdleRulesTest {
  /** A release can name a candidate that then wins without it. Its view changes at the deadline. */
  @Test
  void aLeaderThatStillAwaitsWalAsTheSuccessorIsNotIdle() {
    var leader = Bench.leading().ticksAfter(1);
    var turn = new Transition(leader.machine, leader.state, leader.now, Duration.ZERO);
    assertThat(IdleRules.idleUntil(turn)).isGreaterThan(leader.now);

    turn.leaderContact =
        turn.leaderContact.releasedBy(
            Optional.of(
                new Succession(
                    Bench.B, Bench.A, Optional.empty(), Optional.empty(), leader.now, false)));

    assertThat(IdleRules.idleUntil(turn)).isEqualTo(leader.now);
  }
}
