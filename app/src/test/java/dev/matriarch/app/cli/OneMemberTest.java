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
        "dsn --for libpq | 0 | host=10.0.0.1,10.0.0.2 port=5432,5433"
            + " target_session_attrs=read-write connect_timeout=2 ",
        "dsn --for libpq -r replica | 0 | port=5432,5433 target_session_attrs=standby ",
        "dsn --for libpq --pgbouncer 6432 | 0 | port=6432,6432 connect_timeout=2 ",
        "dsn --for libpq --dbname o'b | 0 | 5433 dbname='o\\'b' target",
        "dsn --for jdbc -r replica --dbname a?b | 0 | :5433/a%3Fb?targetServerType=secondary&",
        "dsn --for jdbc --pgbouncer 6432 | 0 | //10.0.0.1:6432,10.0.0.2:6432/?connectTimeout=1&",
        "dsn --for jdbc --pgbouncer 6432 | 0 | &prepareThreshold=0",
        "dsn --for jdbc -m db2 | 1 | --for and --member cannot be used together",
        "dsn --for jdbc -r standby_leader | 1 | Use --role any.",
        "dsn --for jdbc --pgbouncer 6432 -r replica | 1 | every PgBouncer routes to the primary",
        "dsn --for jdbc --pgbouncer 0 | 1 | must be a port from 1 to 65535",
        "dsn --pgbouncer 6432 | 1 | require --for",
        "query | 1 | specify either -c SQL or -f FILE",
        "query -c x -f y | 1 | specify either -c SQL or -f FILE",
        "query -m w -c x | 1 | w does not run PostgreSQL",
        "flush main | 2 | the last argument must be restart or switchover",
        "flush db2 restart | 0 | No restart is scheduled",
      })
  void whatIsMeantIsFoundAndTheRestIsExplained(String command, int status, String said)
      throws IOException {
    try (var agent = RecordedAgent.start(Map.of("/cluster", CLUSTER))) {
      var invoked = run(agent, command.split(" "));

      assertThat(invoked.out() + invoked.err()).contains(said);
      assertThat(invoked.status()).isEqualTo(status);
      assertThat(agent.posted()).isEmpty();
    }
  }

  @Test
  void aHostListHasUnreachableMembersIfTheirAddressIsKnown() throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "standby_leader", "state": "streaming", "host": "fd00::1", "port": 5432},
          {"name": "db2", "state": "not heard", "api_url": "http://AGENT", "host": "fd00::2", "port": 5432},
          {"name": "db3", "state": "not heard"},
          {"name": "witness1", "state": "not heard", "api_url": "http://AGENT"}]}\
        """;
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster))) {
      var jdbc = run(agent, "dsn", "--for", "jdbc");

      assertThat(jdbc.out().lines())
          .containsExactly(
              "jdbc:postgresql://[fd00::1]:5432,[fd00::2]:5432/?targetServerType=primary&connectTimeout=1&hostRecheckSeconds=1&tcpKeepAlive=true");
      assertThat(jdbc.err())
          .contains("db3 is unreachable", "standby cluster", "socketTimeout")
          .doesNotContain("db2", "witness1");
      assertThat(run(agent, "dsn", "--for", "libpq").out()).startsWith("host=fd00::1,fd00::2 ");
    }
  }

  @Test
  void whatIsScheduledIsTakenBack() throws IOException {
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
  void whereNothingIsScheduledThereIsNothingToTakeBack() throws IOException {
    var said = Map.of("/cluster", CLUSTER, "/switchover", "404 no switchover is scheduled");
    try (var agent = RecordedAgent.start(said)) {
      var invoked = run(agent, "flush", "switchover");
      assertThat(invoked.status()).isZero();
      assertThat(invoked.out()).isEqualTo("No switchover is scheduled\n");
    }
  }
}
