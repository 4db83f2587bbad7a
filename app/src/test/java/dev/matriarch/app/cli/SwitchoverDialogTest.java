package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.protocol.golden.Golden;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code switchover} and {@code failover} against a real HTTP server. */
final class SwitchoverDialogTest {
  private static final String DONE = "Successfully switched over to \"db2\"";

  private final InputStream terminal = System.in;
  private final RecordedAgent agent = start();

  private static RecordedAgent start() {
    try {
      return RecordedAgent.start(
          Map.of(
              "/cluster",
              Golden.read("cluster-unpaused.json"),
              "/patroni",
              Golden.read("patroni.json"),
              "/switchover",
              DONE,
              "/failover",
              DONE));
    } catch (IOException failure) {
      throw new AssertionError(failure);
    }
  }

  @BeforeEach
  void nobodyAnswers() {
    answers();
  }

  @AfterEach
  void stop() {
    System.setIn(terminal);
    agent.close();
  }

  @Test
  void theMembersAreShownBeforeAndAfter() throws IOException {
    var invoked = run("switchover", "--candidate", "db2", "--force");
    assertThat(invoked.err()).isEmpty();
    assertThat(invoked.status()).isZero();
    Golden.check("switchover.txt", withoutTime(invoked.out()));
    assertThat(agent.posted())
        .containsExactly("/switchover {\"leader\":\"db1\",\"candidate\":\"db2\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"warnings": ["It empties carts."]} | Warning: It empties carts.
          503 too many clients | Warning: could not check db1 for unlogged tables
          """)
  void lossesAreNamedBeforeTheQuestionAndAlsoWithForce(String check, String warning) {
    agent.after("/switchover", Map.of("/check-switchover", check));
    assertThat(run("switchover", "--force").out()).doesNotContain(warning);

    answers("n");
    assertThat(run("switchover", "--leader", "db1", "--candidate", "db2").out())
        .containsSubsequence(warning, "Are you sure");
    assertThat(agent.posted()).hasSize(1);
    assertThat(run("switchover", "--force").out()).containsSubsequence(warning, "Successfully");
  }

  @Test
  void aSiteIsSentOrLimitsThePrompt() throws IOException {
    var cluster =
        Golden.read("cluster-unpaused.json")
            .replaceFirst("(\"name\" ?: ?\"db2\",)", "$1 \"site\": \"dc2\",");
    agent.after("/switchover", Map.of("/cluster", cluster));
    run("switchover", "--force");

    assertThat(run("switchover", "--site", "dc2", "--force").status()).isZero();
    assertThat(run("switchover", "--site", "dc3", "--force").err()).contains("in site dc3");
    assertThat(run("switchover", "--site", "dc2", "--candidate", "db2").err())
        .contains("mutually exclusive");
    answers("db3");
    assertThat(run("failover", "--site", "dc2").err()).contains("db3 does not exist in site dc2");
    assertThat(agent.posted())
        .hasSize(2)
        .last()
        .isEqualTo("/switchover {\"leader\":\"db1\",\"site\":\"dc2\"}");
  }

  @Test
  void aLeaderWithPatroniOrAnOlderAgentIsNotChecked() {
    agent.after("/switchover", Map.of("/check-switchover", "501 Unsupported method"));
    run("switchover", "--force");
    assertThat(run("switchover", "--force").out()).contains("Success").doesNotContain("Warning");
  }

  @Test
  void theFormerLeaderIsShownAsRejoiningInPlaceOfAForecast() {
    agent.after("/switchover", Map.of("/cluster", withFormerLeader("stopped")));
    assertThat(run("switchover", "--force").out())
        .endsWith("+\n db1 is rejoining as a standby. `matriarch list` shows the progress.\n")
        .doesNotContain("no failover");
    assertThat(run("list").out()).contains("no failover");
  }

  @Test
  void theForecastStaysIfTheFormerLeaderIsUnreachable() {
    agent.after("/failover", Map.of("/cluster", withFormerLeader("not heard")));
    assertThat(run("failover", "--candidate", "db2", "--force").out())
        .contains("no failover")
        .doesNotContain("rejoining");
  }

  private static String withFormerLeader(String state) {
    return """
    {"scope": "main", "members": [
      {"name": "db1", "role": "replica", "state": "%s", "host": "a", "api_url": "http://AGENT"},
      {"name": "db2", "role": "leader", "state": "running", "host": "b", "api_url": "http://AGENT"}],
     "if_leader_lost": {"text": "If db2 failed now, no failover would be possible"}}
    """
        .formatted(state);
  }

  @Test
  void aCandidateThatLacksUnarchivedWalIsNamedBeforeTheQuestion() {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "leader", "state": "running", "host": "a", "api_url": "http://AGENT"},
          {"name": "db2", "role": "replica", "state": "streaming", "host": "b"},
          {"name": "db3", "role": "replica", "state": "streaming", "host": "c"}],
         "conditions": [{"code": "unarchived_wal_missing", "severity": "note", "member": "db2", "text": "db2 is new"}]}
        """;
    agent.after("/switchover", Map.of("/cluster", cluster));
    assertThat(run("switchover", "--force").status()).isZero();

    answers("n");
    assertThat(
            run("switchover", "--leader", "db1", "--candidate", "db2", "--scheduled", "now").out())
        .containsSubsequence(
            "Warning: db2 does not have all WAL that db1 has not archived", "Are you sure");
    assertThat(run("switchover", "--force").out()).contains("Warning: db2");
    assertThat(run("switchover", "--candidate", "db3", "--force").out()).doesNotContain("Warning");
  }

  @Test
  void missingArgumentsArePromptedFor() throws IOException {
    answers("", "db2", "y");
    var invoked = run("switchover");
    assertThat(invoked.err()).isEmpty();
    Golden.check("switchover-asked.txt", withoutTime(invoked.out()));
    assertThat(agent.posted())
        .containsExactly("/switchover {\"leader\":\"db1\",\"candidate\":\"db2\"}");
  }

  @Test
  void noCandidateMeansTheBestOne() {
    run("switchover", "--primary", "db1", "--force");
    answers("db1", "", "yes");
    run("switchover");
    assertThat(agent.posted())
        .containsExactly("/switchover {\"leader\":\"db1\"}", "/switchover {\"leader\":\"db1\"}");
  }

  @Test
  void withoutAYesNothingIsDone() {
    answers("db1", "db2", "");
    assertThat(run("switchover").err()).contains("Error: Aborting switchover");
    answers("db3", "n");
    assertThat(run("failover").err()).contains("Error: Aborting failover");
    answers();
    assertThat(run("failover", "--candidate", "db2").err()).contains("could not read an answer");
    assertThat(agent.posted()).isEmpty();
  }

  @Test
  void aFailoverToAnAsynchronousNodeIsAskedForTwice() {
    answers("y", "y");
    var invoked = run("failover", "--candidate", "db3");
    assertThat(invoked.out())
        .contains("Are you sure you want to failover to the asynchronous node db3? [y/N]: ")
        .contains("Are you sure you want to failover cluster main, demoting current leader db1?");
    assertThat(agent.posted()).containsExactly("/failover {\"candidate\":\"db3\"}");
  }

  @Test
  void invalidArgumentsAreRefusedBeforeAnyPrompt() {
    assertThat(run("switchover", "--leader", "db2", "--force").err())
        .contains("Member db2 is not the leader of cluster main");
    assertThat(run("switchover", "--master", "db2", "--force").err())
        .contains("Member db2 is not the leader of cluster main");
    assertThat(run("switchover", "--candidate", "db1", "--force").err())
        .contains("Member db1 is already the leader of cluster main");
    assertThat(run("switchover", "--candidate", "db4", "--force").err())
        .contains("Member db4 does not exist in cluster main or is tagged as nofailover");
    assertThat(run("failover", "--force").err())
        .contains("Failover could be performed only to a specific candidate");
    assertThat(run("switchover", "--scheduled", "2030-01-01T00:00", "--force").err())
        .contains("--scheduled: '2030-01-01T00:00' has no time zone");
    assertThat(agent.posted()).isEmpty();
  }

  @Test
  void aLaterSwitchoverIsLeftToTheCluster() throws IOException {
    try (var scheduling =
        RecordedAgent.start(
            Map.of(
                "/cluster",
                Golden.read("cluster-unpaused.json"),
                "/switchover",
                "202 Switchover scheduled"))) {
      var at = Instant.now().plusSeconds(60).truncatedTo(ChronoUnit.SECONDS).toString();
      var shown = at.replace("Z", "+00:00");
      answers("", "db2", "y");
      var invoked = Invoked.run("switchover", "--scheduled", at, "--url", scheduling.url());
      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out())
          .contains("to switchover cluster main at %s, demoting current".formatted(shown))
          .contains(" Switchover scheduled\n");
      assertThat(scheduling.posted())
          .containsExactly(
              "/switchover {\"leader\":\"db1\",\"candidate\":\"db2\",\"scheduled_at\":\"%s\"}"
                  .formatted(shown));
    }
  }

  @Test
  void aRefusalOfTheClusterIsAnError() throws IOException {
    try (var refusing =
        RecordedAgent.start(Map.of("/cluster", Golden.read("cluster-unpaused.json")))) {
      var invoked = Invoked.run("switchover", "--force", "--url", refusing.url());
      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.err()).startsWith("Error: Switchover failed, details: 503, ");
    }
  }

  @Test
  void theLoginOfTheFileIsShown(@TempDir Path folder) throws IOException {
    var file = folder.resolve("agent.yml");
    Files.writeString(
        file,
        """
        restapi:
          connect_address: 127.0.0.1:%d
          authentication: {username: admin, password: secret}
        """
            .formatted(agent.port()));
    var invoked = Invoked.run("switchover", "--force", "-c", file.toString());
    assertThat(invoked.err()).isEmpty();
    assertThat(agent.authorized()).containsExactly("Basic YWRtaW46c2VjcmV0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | db2 | hand-over | 0 | Successfully switched over to "db2"
          false | db2 | hand-over | 0 | Successfully switched over to "db2"
          true  | db2 | fail-over | 1 | db2 was promoted in a failover
          true  | db1 | fail-over | 1 | no other member was promoted. See the log of db1
          false | db1 | fail-over | 1 | Switchover status unknown after 20 seconds
          """)
  void aSwitchoverThatOutlastsItsAnswerIsFollowed(
      boolean isReported, String leader, String kind, int status, String result)
      throws IOException {
    var cluster =
        """
        {"scope": "main", "conditions": [%s], "members": [
          {"name": "db1", "role": "%s", "state": "running", "host": "h", "api_url": "http://AGENT"},
          {"name": "db2", "role": "%s", "state": "running", "host": "h", "api_url": "http://AGENT"}]}
        """;
    var text = "db1: the switchover to db2 is waiting for a checkpoint";
    var note =
        "{\"code\": \"procedure_running\", \"severity\": \"note\", \"subject\": \"switchover\", \"text\": \"%s\"}"
            .formatted(text);
    var before = cluster.formatted("", "leader", "replica");
    var unknown =
        "503 [no_result_yet] "
            + OperatorAnswer.unknown("switchover", Duration.ofSeconds(20)).text();
    try (var slow =
        RecordedAgent.start(
            Map.of(
                "/cluster",
                before,
                "/patroni",
                Golden.read("patroni.json"),
                "/failovers",
                "[{\"to\": \"%s\", \"kind\": \"%s\"}]".formatted(leader, kind),
                "/switchover",
                unknown))) {
      slow.after(
          "/switchover",
          Map.of(
              "/cluster",
              leader.equals("db1") ? before : cluster.formatted("", "replica", "leader")));
      if (isReported) {
        var during = cluster.formatted(note, "leader", "replica");
        slow.meanwhile(during, during);
      }

      var invoked = Invoked.run("switchover", "--force", "--url", slow.url());

      assertThat(invoked.out() + invoked.err()).contains(result);
      assertThat(invoked.out().contains(text)).isEqualTo(isReported);
      assertThat(invoked.status()).isEqualTo(status);
      assertThat(slow.posted()).hasSize(1);
    }
  }

  private Invoked run(String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", agent.url()));
    return Invoked.run(all.toArray(String[]::new));
  }

  private static void answers(String... lines) {
    var text = lines.length == 0 ? "" : String.join("\n", lines) + "\n";
    System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  private static String withoutTime(String text) {
    return text.replaceAll("\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d\\.\\d{5} ", "TIME ");
  }
}
