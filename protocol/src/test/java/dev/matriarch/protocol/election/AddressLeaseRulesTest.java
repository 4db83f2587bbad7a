package dev.matriarch.protocol.election;

import static dev.matriarch.protocol.election.Bench.B;
import static dev.matriarch.protocol.election.Bench.C;
import static dev.matriarch.protocol.election.Bench.ballot;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.record.Ballot;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The voter a follows b, and then c. */
class AddressLeaseRulesTest {
  private final Bench voter = Bench.following(B);
  private final Duration suspicion = voter.machine.timing().suspicion();

  private boolean grants(Ballot ballot) {
    voter.hears(Bench.beat(ballot, 1));
    return voter.sent(ballot.candidate(), ElectionMessage.Granted.class).getLast().address();
  }

  private void followsC() {
    voter.hears(new ElectionMessage.Accept(Bench.value(ballot(6, C), 1, Bench.record(6, C, 4))));
  }

  @Test
  void aSuccessorWaitsForTheRestOfThePreviousGrant() {
    voter.now = voter.now.plusSeconds(60);
    assertThat(grants(ballot(5, B))).isTrue();
    followsC();
    voter.now = voter.now.plus(suspicion);
    assertThat(grants(ballot(6, C))).isFalse();
    voter.now = voter.now.plusMillis(250);
    assertThat(grants(ballot(6, C))).isTrue();
  }

  @Test
  void afterAPauseTheLastLeaderGetsTimeToRemoveTheAddress() {
    var record = Bench.record(5, B, 3);
    var paused = record.withConfig(Map.of("pause", true), record.ttlMs());
    voter.hears(new ElectionMessage.Accept(Bench.value(ballot(5, B), 2, paused)));
    voter.now = voter.now.plusSeconds(60);
    followsC();
    voter.now = voter.now.plus(suspicion);
    assertThat(grants(ballot(6, C))).isFalse();
    voter.now = voter.now.plusMillis(250);
    assertThat(grants(ballot(6, C))).isTrue();
  }

  @Test
  void afterAReleaseItDoesNotWait() {
    voter.now = voter.now.plusSeconds(60);
    assertThat(grants(ballot(5, B))).isTrue();
    voter.hears(
        new ElectionMessage.Release(
            ballot(5, B), Optional.of(C), Optional.empty(), Optional.empty(), Optional.empty()));
    followsC();
    assertThat(grants(ballot(6, C))).isTrue();
  }

  @Test
  void aVoterThatHasJustStartedGrantsNothing() {
    voter.state = voter.machine.booted(voter.state.voter(), voter.now);
    voter.now = voter.now.plus(suspicion);
    assertThat(grants(ballot(5, B))).isFalse();
    voter.now = voter.now.plusMillis(250);
    assertThat(grants(ballot(5, B))).isTrue();
  }
}
