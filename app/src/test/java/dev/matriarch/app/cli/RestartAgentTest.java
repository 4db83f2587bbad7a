package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RestartAgentTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "leader", "state": "running", "api_url": "http://AGENT/patroni"},
        {"name": "db2", "role": "replica", "state": "streaming", "api_url": "http://AGENT/patroni"}]}\
      """;

  private final Map<String, String> answers =
      new HashMap<>(
          Map.of(
              "/cluster",
              CLUSTER,
              "/patroni",
              """
              {"state": "running", "agent_start_time": "ORDERS", "patroni": {"version": "0.ORDERS"}}\
              """,
              "/restart-agent",
              "202 restarting the agent"));

  private static Invoked restart(RecordedAgent agent) {
    return Invoked.run("restart-agent", "--url", agent.url(), "--force");
  }

  @Test
  void theLeadersAgentIsRestartedLast() throws IOException {
    try (var agent = RecordedAgent.start(answers)) {
      var result = restart(agent);

      assertThat(result.status()).isZero();
      assertThat(result.out())
          .containsSubsequence("db2 is back, version 0.1", "db1 is back, version 0.2");
    }
  }

  @Test
  void aRefusalIsShownAndTheRemainingAgentsAreLeftAlone() throws IOException {
    answers.put("/restart-agent", "412 --validate-config failed");
    try (var agent = RecordedAgent.start(answers)) {
      var result = restart(agent);

      assertThat(result.status()).isEqualTo(1);
      assertThat(result.err())
          .contains("db2 was not restarted (status 412): --validate-config", "Not restarted: db1");
      assertThat(agent.posted()).hasSize(1);
    }
  }

  @Test
  void aChangeOfTheLeaderEndsTheCommand() throws IOException {
    try (var agent = RecordedAgent.start(answers)) {
      agent.after("/restart-agent", Map.of("/cluster", CLUSTER.replace("leader", "replica")));

      assertThat(restart(agent).err()).contains("the leader changed from db1 to none");
      assertThat(agent.posted()).hasSize(1);
    }
  }
}
