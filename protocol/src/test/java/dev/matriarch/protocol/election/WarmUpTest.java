package dev.matriarch.protocol.election;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.election.state.ElectionMessage;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

class WarmUpTest {
  @Test
  void theWarmUpRunsABootstrapASwitchoverAndAFailover() {
    assertThat(WarmUp.run(message -> message)).isEqualTo(3);
  }

  @Test
  void theWarmUpSendsTheMessageTypesOfARealElection() {
    var said = new HashSet<Class<?>>();
    var _ =
        WarmUp.run(message -> {
          said.add(message.getClass());
          return message;
        });
    assertThat(said)
        .contains(
            ElectionMessage.Beat.class,
            ElectionMessage.Granted.class,
            ElectionMessage.PreVote.class,
            ElectionMessage.Opinion.class,
            ElectionMessage.Prepare.class,
            ElectionMessage.Promise.class,
            ElectionMessage.Accept.class,
            ElectionMessage.Accepted.class,
            ElectionMessage.Release.class);
  }
}
