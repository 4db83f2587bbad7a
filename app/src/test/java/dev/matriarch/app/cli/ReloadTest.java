package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReloadTest {
  private static final Map<String, String> AGENT =
      Map.of(
          "/cluster",
          """
          {"scope": "main", "members": [
            {"name": "db1", "role": "leader", "state": "running", "api_url": "http://AGENT/patroni"},
            {"name": "db2", "role": "replica", "state": "streaming",
             "api_url": "http://AGENT/patroni"}]}\
          """,
          "/reload",
          "202 reload scheduled");

  @Test
  void membersAreChosenByRoleAndTheAgentsLearnTheReason() throws IOException {
    try (var agent = RecordedAgent.start(AGENT)) {
      var words = new String[] {"reload", "main", "--url", agent.url(), "--force"};
      var all = Invoked.run(words);
      assertThat(all.err()).isEmpty();
      assertThat(all.out())
          .contains(
              "Success: reload scheduled for member db2",
              "Success: reload scheduled for member db1");
      var chosen =
          Invoked.run(
              "reload", "-r", "replica", "--reason", "a & b", "--url", agent.url(), "--force");
      assertThat(chosen.out()).contains("member db2").doesNotContain("member db1");
      assertThat(agent.posted())
          .containsExactly("/reload {}", "/reload {}", "/reload?reason=a+%26+b {}");
    }
  }

  @Test
  void aMemberThatDoesNotSupportReloadIsNamed() throws IOException {
    var old = new HashMap<>(AGENT);
    old.put("/reload", "501 not supported");
    try (var agent = RecordedAgent.start(old)) {
      var result = Invoked.run("reload", "db2", "--url", agent.url(), "--force");
      assertThat(result.status()).isEqualTo(1);
      assertThat(result.err()).contains("status code=501", "Error: not reloaded: db2");
    }
  }
}
