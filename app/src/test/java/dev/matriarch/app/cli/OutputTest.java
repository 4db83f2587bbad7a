package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.protocol.golden.Golden;
import java.io.IOException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands against a real HTTP server, compared with golden files. */
final class OutputTest {
  private RecordedAgent agent = start("cluster.json");
  private final List<RecordedAgent> others = new ArrayList<>();

  private static RecordedAgent start(String cluster) {
    try {
      return RecordedAgent.start(
          Map.of(
              "/cluster", Golden.read(cluster),
              "/patroni", Golden.read("patroni.json"),
              "/history", Golden.read("history.json"),
              "/failovers", Golden.read("failovers.json"),
              "/slots", Golden.read("slots.json"),
              "/explain", cluster.equals("cluster.json") ? Golden.read("explain.json") : "{}"));
    } catch (IOException failure) {
      throw new AssertionError(failure);
    }
  }

  @AfterEach
  void stop() {
    agent.close();
    others.forEach(RecordedAgent::close);
  }

  @ParameterizedTest
  @CsvSource({
    "list, list.txt",
    "list -e, list-extended.txt",
    "slots, slots.txt",
    "list -f tsv, list.tsv",
    "list --format json, list.json.txt",
    "list -f yaml, list.yaml.txt",
    "list main, list.txt",
    "topology, topology.txt",
    "history, history.txt",
    "history -f json, history.json.txt",
    "history main -f tsv, history.tsv",
    "history -e, history-extended.txt",
    "history -e -f json, history-extended.json.txt",
    "explain, explain.txt",
    "explain db2, explain-db2.txt",
    "explain db2 -f json, explain-db2.json.txt",
    "explain -f tsv, explain.tsv",
    "dsn, dsn.txt",
  })
  void printsWhatPatronictlPrints(String command, String golden) throws IOException {
    var arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.addAll(List.of("--url", agent.url()));

    var invoked = Invoked.run(arguments.toArray(String[]::new));

    assertThat(invoked.err()).isEmpty();
    assertThat(invoked.status()).isZero();
    Golden.check(golden, invoked.out());
  }

  @Test
  void scriptsGetWhatIsBelowTheTableAndPeopleSeeAWitness() throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "a", "role": "leader", "state": "running", "host": "h", "backup": {"text": "none"}},
          {"name": "w", "role": "replica", "state": "stopped", "receive_lsn": "unknown"}],
         "if_leader_lost": {"text": "no failover"},
         "conditions": [{"code": "paused", "severity": "warning", "text": "is paused"},
          {"code": "no_vote", "severity": "warning", "member": "w", "text": "has no vote"}]}
        """;
    try (var other = RecordedAgent.start(Map.of("/cluster", cluster))) {
      var rows =
          new ObjectMapper()
              .readTree(Invoked.run("list", "-f", "json", "--url", other.url()).out());

      assertThat(rows.at("/0/Conditions").findValuesAsText("code")).containsExactly("paused");
      assertThat(rows.at("/1/Conditions").findValuesAsText("code"))
          .containsExactly("paused", "no_vote");
      assertThat(rows.at("/0/Forecast/text").asText()).isEqualTo("no failover");
      assertThat(rows.at("/0/Backup/text").asText()).isEqualTo("none");
      assertThat(rows.at("/1/State").asText()).isEqualTo("stopped");
      assertThat(Invoked.run("list", "--url", other.url()).out())
          .containsPattern("Witness +\\| running")
          .doesNotContain("stopped", "unknown");
    }
  }

  @Test
  void aNodeThatIsNoMemberCannotBeExplained() {
    var invoked = Invoked.run("explain", "db9", "--url", agent.url());

    assertThat(invoked.status()).isEqualTo(1);
    assertThat(invoked.err())
        .isEqualToIgnoringNewLines("Error: member \"db9\" does not exist. Members: db1, db2, db3.");
  }

  @Test
  void phasesThatOnlyTheirWinnerKnowsAreShown() throws IOException {
    var cluster =
        Golden.read("cluster.json").replace("127.0.0.1:1/", "127.0.0.1:" + agent.port() + "/");
    try (var older =
        RecordedAgent.start(
            Map.of(
                "/cluster", cluster,
                "/history", Golden.read("history.json"),
                "/failovers", Golden.read("patroni.json")))) {
      var shown = Invoked.run("history", "-e", "--url", older.url());

      Golden.check("history-extended.txt", shown.out());
    }
  }

  @Test
  void slotsAreNotShownByPatroni() throws IOException {
    try (var older =
        RecordedAgent.start(
            Map.of(
                "/cluster", Golden.read("cluster.json"), "/slots", Golden.read("patroni.json")))) {
      assertThat(Invoked.run("slots", "--url", older.url()).err()).contains("Patroni does not");
    }
  }

  @Test
  void phasesThatPatroniDoesNotReportStayEmpty() throws IOException {
    try (var older =
        RecordedAgent.start(
            Map.of(
                "/cluster", Golden.read("cluster.json"),
                "/history", Golden.read("history.json")))) {
      var shown = Invoked.run("history", "-e", "-f", "json", "--url", older.url());

      Golden.check("history.json.txt", shown.out());
    }
  }

  @Test
  void portsAreShownWhenMembersShareAHost() throws IOException {
    var demo = start("cluster-one-host.json");
    others.add(demo);

    Golden.check("list-one-host.txt", Invoked.run("list", "--url", demo.url()).out());
  }

  @Test
  void optionsMayPrecedeTheCommand() throws IOException {
    Golden.check("list.txt", Invoked.run("--url", agent.url(), "list").out());
  }

  @Test
  void anAgentThatIsDownIsPassedOver() throws IOException {
    var invoked = Invoked.run("list", "--url", "127.0.0.1:1", "--url", agent.url());

    assertThat(invoked.status()).isZero();
    Golden.check("list.txt", invoked.out());
  }

  @Test
  void whenNoAgentAnswersEachOneIsNamedWithItsReason() throws IOException {
    try (var broken = RecordedAgent.start(Map.of());
        var noAgent = RecordedAgent.start(Map.of("/cluster", "<html>"))) {
      var invoked =
          Invoked.run(
              "list", "--url", "127.0.0.1:1", "--url", broken.url(), "--url", noAgent.url());

      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.out()).isEmpty();
      assertThat(invoked.err())
          .isEqualToIgnoringNewLines(
              """
              Error: could not reach any agent:
                http://127.0.0.1:1/cluster: connection refused
                %s/cluster: HTTP status 503
                %s/cluster: the response is not valid JSON. Check that this is the address of an agent.
              Use --url http://HOST:PORT to connect to the agent of another member.
              """
                  .formatted(broken.url(), noAgent.url()));
    }
  }

  @Test
  void aClusterWithAnotherNameIsRefused() {
    var invoked = Invoked.run("list", "other", "--url", agent.url());

    assertThat(invoked.status()).isEqualTo(1);
    assertThat(invoked.err()).contains("the agents belong to cluster main, not other");
  }

  @Test
  void aClusterWithoutDataIsUninitialized() throws IOException {
    try (var fresh =
        RecordedAgent.start(Map.of("/cluster", "{\"members\": [], \"scope\": \"new\"}"))) {
      assertThat(Invoked.run("list", "--url", fresh.url()).out())
          .startsWith("+ Cluster: new (uninitialized) ");
    }
  }

  @Test
  void theTimeIsPrintedFirstWhenAskedFor() {
    assertThat(Invoked.run("list", "-t", "--url", agent.url()).out().lines().findFirst())
        .get()
        .asString()
        .matches("\\d{4}-\\d{2}-\\d{2} \\d{2}:\\d{2}:\\d{2}");
  }

  @Test
  void leavingEtcdRequiresALeader() throws IOException {
    var cluster = "{\"members\": [], \"scope\": \"main\"}";
    try (var leaderless = RecordedAgent.start(Map.of("/cluster", cluster))) {
      var invoked = Invoked.run("leave-etcd", "--force", "--url", leaderless.url());

      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.err()).isEqualToIgnoringNewLines("Error: the cluster has no leader");
    }
  }

  @Test
  void wrongUsageHasStatusTwo() {
    assertThat(Invoked.run("list", "--format", "xml", "--url", agent.url()).status()).isEqualTo(2);
    assertThat(Invoked.run("lists").status()).isEqualTo(2);
  }

  @Test
  void problemsAndProgressArePrintedBelowTheTable() throws IOException {
    var since = LocalDateTime.of(2026, 3, 1, 10, 20, 2).atZone(ZoneId.systemDefault()).toInstant();
    var cluster =
        """
        {"scope": "main", "system_identifier": "7001", "members": [
          {"name": "db1", "role": "leader", "state": "running", "host": "10.0.0.1",
           "trouble": "no commit"},
          {"name": "db2", "role": "replica", "state": "not heard"}],
         "if_leader_lost": {"text": "no failover"},
         "conditions": [
          {"code": "commits_failing", "severity": "alarm", "text": "db1: no\\r\\ncommit",
           "advice": "Check its disk", "since": "%s"},
          {"code": "no_failover_candidate", "severity": "warning", "text": "no failover"}]}\
        """
            .formatted(since);
    try (var agents = RecordedAgent.start(Map.of("/cluster", cluster))) {
      assertThat(Invoked.run("list", "--url", agents.url()).out())
          .contains("main (7001)")
          .containsPattern("\\| db2 +\\| +\\| Replica \\| unreachable +\\|")
          .endsWith(
              """
              -+
               ALARM commits_failing: db1: no commit (since 2026-03-01 10:20:02)
                 Hint: Check its disk
               WARNING no_failover_candidate: no failover
              """);
      assertThat(Invoked.run("topology", "--url", agents.url()).out()).contains("commits_failing");
      assertThat(Invoked.run("list", "-f", "tsv", "--url", agents.url()).out())
          .contains("not heard");
      assertThat(Invoked.run("version", "main", "--url", agents.url()).out())
          .contains("db2: unreachable");
    }
  }

  @Test
  void anUnknownCommandGetsASuggestion() {
    assertThat(Invoked.run("swichover").err()).contains("Did you mean 'switchover'?");
    assertThat(Invoked.run("status").err()).contains("Did you mean 'list'?");
    assertThat(Invoked.run("db1.yml").err()).contains("Did you mean 'run db1.yml'?");
    assertThat(Invoked.run("relaod", "--force").err())
        .doesNotContain("over")
        .doesNotContain("prep");
    assertThat(Invoked.run("histroy").err()).contains("Did you mean 'history'?");
    assertThat(Invoked.run("--help").out()).contains("prepare");
  }

  @Test
  void theVersionNamesAgentAndServerOfEachMember() throws IOException {
    var cluster =
        Golden.read("cluster.json").replace("127.0.0.1:1/", "127.0.0.1:" + agent.port() + "/");
    try (var live =
        RecordedAgent.start(Map.of("/cluster", cluster, "/patroni", Golden.read("patroni.json")))) {
      assertThat(Invoked.run("version", "main", "db2", "--url", live.url()).out().lines())
          .hasSize(2)
          .last()
          .isEqualTo("db2: agent 0.1.0, PostgreSQL 15.18");
    }
  }
}
