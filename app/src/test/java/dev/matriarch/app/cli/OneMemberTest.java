package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code dsn}, {@code query} and {@code flush} against a real HTTP server. */
final class OneMemberTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "leader", "state": "running", "host": "10.0.0.1", "port": 5432,
         "api_url": "http://AGENT", "scheduled_restart": {"schedule": "2027-03-14T02:00:00+01:00"}},
        {"name": "db2", "role": "replica", "state": "streaming", "host": "10.0.0.2", "port": 5433,
         "api_url": "http://AGENT"},
        {"name": "w", "role": "replica", "state": "running", "api_url": "http://AGENT"}]}\
      """;

  private static Invoked run(RecordedAgent agent, String... arguments) {
    var all = new ArrayList<>(List.of("--url", agent.url()));
    all.addAll(List.of(arguments));
    return Invoked.run(all.toArray(String[]::new));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "dsn main | 0 | host=10.0.0.1 port=5432",
        "dsn -r replica | 0 | host=10.0.0.2 port=5433",
        "dsn -m db2 | 0 | host=10.0.0.2 port=5433",
        "dsn -m w | 1 | w does not run PostgreSQL",
        "dsn -m db2 -r any | 1 | --role and --member cannot be used together",
        "dsn -r standby_leader | 1 | no member of cluster main has the role standby_leader",
        "dsn -m db3 | 1 | member \"db3\" does not exist in cluster main",
        "query | 1 | specify either -c SQL or -f FILE",
        "query -c x -f y | 1 | specify either -c SQL or -f FILE",
        "query -m w -c x | 1 | w does not run PostgreSQL",
        "flush main | 2 | the last argument must be restart or switchover",
        "flush db2 restart | 0 | No restart is scheduled",
      })
  void argumentsAreResolvedOrTheErrorIsExplained(String command, int status, String said)
      throws IOException {
    try (var agent = RecordedAgent.start(Map.of("/cluster", CLUSTER))) {
      var invoked = run(agent, command.split(" "));

      assertThat(invoked.out() + invoked.err()).contains(said);
      assertThat(invoked.status()).isEqualTo(status);
      assertThat(agent.posted()).isEmpty();
    }
  }

  @Test
  void flushCancelsAScheduledRestartOrSwitchover() throws IOException {
    var said =
        Map.of(
            "/cluster", CLUSTER,
            "DELETE /restart", "scheduled restart deleted",
            "DELETE /switchover", "scheduled switchover deleted");
    try (var agent = RecordedAgent.start(said)) {
      assertThat(run(agent, "flush", "main", "restart", "--force").out())
          .isEqualTo("Success: flush scheduled restart for member db1\n");
      assertThat(run(agent, "flush", "main", "switchover").out())
          .isEqualTo("Success: scheduled switchover deleted\n");
      assertThat(agent.posted()).containsExactly("/restart {}", "/switchover {}");
    }
  }

  @Test
  void flushSucceedsIfNothingIsScheduled() throws IOException {
    var said = Map.of("/cluster", CLUSTER, "/switchover", "404 no switchover is scheduled");
    try (var agent = RecordedAgent.start(said)) {
      var invoked = run(agent, "flush", "switchover");
      assertThat(invoked.status()).isZero();
      assertThat(invoked.out()).isEqualTo("No switchover is scheduled\n");
    }
  }
}
