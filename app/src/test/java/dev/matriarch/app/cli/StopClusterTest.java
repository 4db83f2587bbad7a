package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopClusterTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          stop-cluster  | leader  | "timeline": 1                               | db2 runs Patroni
          stop-cluster  | leader  | "config_version": 5, "procedure": "upgrade" | db2 is running `matriarch upgrade`
          stop-cluster  | replica | "config_version": 5                         | it has no leader
          start-cluster | leader  | "config_version": 5                         | the cluster is not stopped
          """)
  void aRefusalComesBeforeThePlan(String command, String role, String fields, String error)
      throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "%s", "state": "running", "config_version": 5},
          {"name": "db2", "role": "replica", "state": "streaming", %s}]}\
        """
            .formatted(role, fields);
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster, "/config", "{}"))) {
      var result = Invoked.run(command, "--force", "--url", agent.url());

      assertThat(result.status()).isEqualTo(1);
      assertThat(result.err()).contains(error);
      assertThat(result.out()).isEmpty();
    }
  }
}
