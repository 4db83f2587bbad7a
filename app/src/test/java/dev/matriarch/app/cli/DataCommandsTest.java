package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the commands for the cluster's data request, and what they print for scripts. */
final class DataCommandsTest {
  private static final String CLUSTER =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "leader", "state": "running", "host": "h", "api_url": "http://AGENT",
         "backup": {"job": {"id": 7, "state": "done", "percent": 100, "label": "1F"}}}]}\
      """;

  private static final String WITH_STANDBYS =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "leader", "state": "running", "host": "h", "api_url": "http://AGENT"},
        {"name": "db2", "role": "sync_standby", "state": "streaming", "host": "h", "api_url": "DB2"},
        {"name": "db3", "role": "replica", "state": "streaming", "host": "h", "api_url": "DB3"}]}\
      """;

  private static final String READY =
      """
      {"step": "ready", "to": "latest", "backup": "1F", "directory": "/d", "port": 5432}\
      """;

  private final InputStream terminal = System.in;

  @AfterEach
  void giveTheTerminalBack() {
    System.setIn(terminal);
  }

  @ParameterizedTest
  @CsvSource({
    "restore --to latest, n, false",
    "restore --to latest, y, false",
    "restore --to latest --replace-data, n, false",
    "restore --to latest --replace-data, y, true",
    "restore main --to latest --replace-data --force, y, false",
    "restore --replace-data, y, true",
    "restore --replace-data --force, n, true",
    "restore --force, y, false",
    "restore --to latest --force, y, false"
  })
  void restoredDataReplacesTheClustersOnlyOnRequest(String words, String answer, boolean replaces)
      throws IOException {
    try (var agent = agent(Map.of("/restore", READY))) {
      System.setIn(new ByteArrayInputStream((answer + "\n").getBytes(StandardCharsets.UTF_8)));
      run(agent, words);
      assertThat(steps(agent, "confirm")).hasSize(replaces ? 1 : 0);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          latest | "step": "ready" | --force | false | began 3
          point:p | "step": "ready" | --force | false | point:p may have moved
          latest | "step": "recovering", "last_commit": "Monday" | --force | false | was at Monday
          latest | "step": "ready", "last_commit": "Monday" | '' | true | began 3
          latest | "step": "recovering" | --force | true | Every later commit
          latest | "step": "replacing" | --force | true | Every later commit
          0/10 | "step": "ready" | --force | true | Every later commit
          0/10 | "step": "ready", "missed_target": true | --force | false | not reached the target
          0/10 | "step": "ready", "missed_target": true | '' | true | not reached the target
          """)
  void forceAcceptsAnEarlierCopyOnlyIfItIsAtTheTarget(
      String target, String fields, String force, boolean replaces, String text)
      throws IOException {
    var began = Instant.now().minus(Duration.ofDays(3)).getEpochSecond();
    var status = "{%s, \"to\": \"%s\", \"started_at\": %d}".formatted(fields, target, began);
    try (var agent = agent(Map.of("/restore", status))) {
      System.setIn(new ByteArrayInputStream("y\n".getBytes(StandardCharsets.UTF_8)));
      var invoked = run(agent, "restore --to %s --replace-data %s".formatted(target, force));
      assertThat(steps(agent, "confirm")).hasSize(replaces ? 1 : 0);
      assertThat(invoked.out() + invoked.err()).contains(text);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', false",
    "--replace-data, false",
    "--replace-data --force, true",
    "--force, false"
  })
  void aNewRestoreIsConfirmedInAdvanceOnlyWithoutAPrompt(String options, boolean isConfirmed)
      throws IOException {
    try (var agent = agent(Map.of("/restore", "{}"))) {
      run(agent, "restore --to latest " + options);
      assertThat(steps(agent, "begin"))
          .singleElement()
          .asString()
          .contains("\"confirm\":" + isConfirmed);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "restore other --to latest --replace-data --force, 1, 'cluster main, not other'",
    "upgrade other --to 18 --force, 1, 'cluster main, not other'",
    "accept-data other db1 --force, 1, does not exist in cluster main",
    "accept-data main --force, 1, specify at least one member",
    "restore --replace-data --abort, 2, can be combined",
    "restore --to latest --dump, 2, --dump requires --database",
    "restore --to latest --database a --force, 2, require --to and --dump",
    "restore --dump --table t, 2, require --to and --dump",
    "restore --to latest --dump --database a --replace-data, 2, --dump replaces no data",
    "restore --to latest -f tsv, 2, --format"
  })
  void aMistakeSendsNoRequest(String words, int status, String error) throws IOException {
    try (var agent = agent(Map.of())) {
      var invoked = run(agent, words);
      assertThat(invoked.status()).isEqualTo(status);
      assertThat(invoked.err()).contains(error);
      assertThat(agent.posted()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          backup | /backup | 202 {"member": "db1", "id": 7} | 0 | /label | "1F"
          backup --if-leader | /backup | not the leader | 0 | /state | "skipped"
          backup --list | /list-backups | {"stanza": "s"} | 0 | /stanza | "s"
          restore | /restore | {} | 0 | '' | {}
          restore | /restore | {"step": "ready"} | 0 | /member | "db1"
          restore | /restore | {"step": "failed", "error": "why"} | 1 | /error | "why"
          restore --finish --force | /restore | {"directories": ["/d"]} | 0 | /deleted/db1 | ["/d"]
          upgrade | /upgrade | {} | 0 | '' | {}
          upgrade --to 18 --check | /upgrade | {"step": "checked", "to": 18} | 0 | /to | 18
          show-config | /config | {"ttl": 30} | 0 | /ttl | 30
          version main | /patroni | {"server_version": 170002} | 0 | /members/0/postgresql | "17.2"
          """)
  void standardOutputHasOneJsonObject(
      String words, String path, String response, int status, String pointer, String value)
      throws IOException {
    try (var agent = agent(Map.of(path, response))) {
      var invoked = run(agent, words + " -f json");
      assertThat(invoked.status()).as(invoked.err()).isEqualTo(status);
      assertThat(onlyJson(invoked.out()).at(pointer)).hasToString(value);
    }
  }

  @ParameterizedTest
  @CsvSource({"restore --abort, 1", "restore, 0"})
  void theRestoreOfAnUnreachableMemberIsNotDenied(String words, int status) throws IOException {
    var silent = ", {\"name\": \"db2\", \"role\": \"replica\", \"state\": \"not heard\"}]}";
    var cluster = CLUSTER.replaceFirst("]}$", silent);
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster, "/restore", "{}"))) {
      var invoked = run(agent, words);
      assertThat(invoked.status()).isEqualTo(status);
      assertThat(invoked.out() + invoked.err())
          .contains("could not ask db2")
          .doesNotContain("restore is in progress");
    }
  }

  @ParameterizedTest
  @CsvSource({"true, db2", "false, db1"})
  void aDumpGoesToTheLeaderOnlyIfNoStandbyHasRoom(boolean hasRoom, String member)
      throws IOException {
    var done =
        """
        {"step": "done", "result": {"file": "/f", "load": ["pg_restore /f"], "notes": ["a\\nrm"]}}\
        """;
    try (var full = agent(Map.of("/dump", "412 no room"));
        var standby = agent(Map.of("/dump", hasRoom ? done : "412 no room"));
        var leader =
            RecordedAgent.start(
                Map.of(
                    "/dump",
                    done,
                    "/cluster",
                    WITH_STANDBYS.replace("DB2", standby.url()).replace("DB3", full.url())))) {
      var invoked = run(leader, "restore --to latest --dump --database app");
      assertThat(invoked.out())
          .as(invoked.err())
          .contains(
              "Skipping db3", "Note: a rm", "root on %s:\n  pg_restore /f\n".formatted(member));
      assertThat(steps(leader, "begin")).hasSize(hasRoom ? 0 : 1);
    }
  }

  @Test
  void yamlHasTheSameFields() throws IOException {
    try (var agent = agent(Map.of("/restore", READY))) {
      assertThat(run(agent, "restore -f yaml").out()).startsWith("member: db1\nstep: ready\n");
    }
  }

  @Test
  void aBackupWaitsOutATemporaryRefusal() throws IOException {
    try (var agent = agent(Map.of("/backup", "412 [try_again] not yet"))) {
      agent.after("/backup", Map.of("/backup", "202 {\"member\": \"db1\", \"id\": 7}"));
      assertThat(run(agent, "backup").out()).startsWith("  not yet\n").contains("Success");
    }
  }

  private static JsonNode onlyJson(String text) throws IOException {
    return new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS).readTree(text);
  }

  private static List<String> steps(RecordedAgent agent, String step) {
    return agent.posted().stream().filter(it -> it.contains("\"step\":\"" + step)).toList();
  }

  private static RecordedAgent agent(Map<String, String> responses) throws IOException {
    var all = new HashMap<>(responses);
    all.put("/cluster", CLUSTER);
    return RecordedAgent.start(all);
  }

  private static Invoked run(RecordedAgent agent, String words) {
    return Invoked.run((words + " --url " + agent.url()).split(" +", -1));
  }
}
