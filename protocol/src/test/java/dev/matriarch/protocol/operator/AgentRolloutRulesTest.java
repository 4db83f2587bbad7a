package dev.matriarch.protocol.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.settings.Security;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AgentRolloutRulesTest {
  @ParameterizedTest
  @CsvSource({
    "P, 1, P",
    "P a, 2, a P",
    "P a b, 3, a P b",
    "a b c P, 4, a b P c",
    "a b c d P, 5, a b P c d",
    "b P, 3, P b",
    "b, 3, b",
    "d P, 5, P d"
  })
  void thePrimaryRestartsWhenItCompletesTheNewMajority(String pending, int members, String order) {
    assertThat(AgentRolloutRules.tlsOrder(List.of(pending.split(" ")), "P"::equals, members))
        .containsExactly(order.split(" "));
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true"})
  void tlsStaysOnWhileASecurityKeyNeedsIt(boolean restapiTls, boolean verifyServers) {
    var security = new Security(restapiTls, verifyServers, false);

    assertThat(AgentRolloutRules.tlsObstacle(false, security)).isPresent();
    assertThat(AgentRolloutRules.tlsObstacle(false, Security.OFF)).isEmpty();
    assertThat(AgentRolloutRules.tlsObstacle(true, security)).isEmpty();
  }
}
