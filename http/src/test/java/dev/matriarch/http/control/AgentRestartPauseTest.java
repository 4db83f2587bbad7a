package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.http.Views;
import dev.matriarch.protocol.operator.AgentRestartRules;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When {@code POST /restart-agent} pauses the cluster. */
class AgentRestartPauseTest {
  private static Optional<String> reason(Views views, int leaseSeconds) {
    return AgentRestartRules.reasonToPause(
        views.view(), Views.LEASE_END.minusSeconds(leaseSeconds), Duration.ofSeconds(8));
  }

  @Test
  void theLeaderPausesOnlyIfItsLeaseIsTooShort() {
    assertThat(reason(Views.leader(), 14)).isEmpty();
    assertThat(reason(Views.leader(), 4))
        .contains("a failover would start after 4 s, and the restart may take 8 s");
  }

  @Test
  void theLeaderPausesIfTheStandbysWouldNotWaitForItsLease() {
    var now = Views.LEASE_END.minusSeconds(14);

    assertThat(AgentRestartRules.reasonToPause(Views.leader().view(), now, Duration.ofSeconds(12)))
        .contains("a failover would start after 10 s, and the restart may take 12 s");
  }

  @Test
  void aStandbyPausesOnlyIfTheQuorumNeedsIt() {
    assertThat(reason(Views.replica(), 4)).isEmpty();
    assertThat(reason(Views.replica().silent(Views.DB3), 4))
        .contains("the other members have no quorum without this agent");
  }

  @Test
  void onlyAPauseLetsAMemberOfAWorkingClusterChangeItsTransport() {
    assertThat(AgentRestartRules.mustStayReachable(Views.replica().view())).isTrue();
    assertThat(AgentRestartRules.mustStayReachable(Views.leader().pause().view())).isFalse();
  }

  /** Otherwise the restarted agent would end the operator's pause. */
  @Test
  void anOperatorsPauseIsLeftAlone() {
    assertThat(reason(Views.leader().pause(), 4)).isEmpty();
  }
}
