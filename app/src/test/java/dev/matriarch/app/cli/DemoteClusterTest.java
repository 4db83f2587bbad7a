package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.data.LastSegment;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DemoteClusterTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [{"name": "db1", "role": "%s", "state": "running",
        "api_url": "http://AGENT/patroni", "problems": ["%s"]}]}
      """;

  @Test
  void aLastSegmentThatWasNotArchivedFailsTheCommand() throws IOException {
    try (var agent =
        RecordedAgent.start(Map.of("/cluster", CLUSTER.formatted("leader", ""), "/config", "{}"))) {
      agent.after(
          "/config",
          Map.of(
              "/cluster",
              CLUSTER.formatted("standby_leader", LastSegment.PROBLEM),
              "/patroni",
              "{\"state\": \"running\", \"role\": \"standby_leader\"}"));

      var result =
          Invoked.run("demote-cluster", "--restore-command=false", "--force", "--url", agent.url());

      assertThat(result.err()).contains("was demoted, but db1 could not archive its last WAL");
      assertThat(result.status()).isEqualTo(1);
    }
  }
}
