package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.client.Dialect;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code restart} and {@code reinit} against one real HTTP server that plays all members. */
final class RestartTest {
  /** Each change request gives a new postmaster start time. */
  private static final String STATUS =
      """
      {"state": "running", "postmaster_start_time": "start ORDERS", "server_version": 150017,
       "replication_state": "streaming"}\
      """;

  private static final String THREE =
      """
      {"scope": "main", "members": [
        {"name": "db1", "role": "LEADS1", "state": "STATE1", "host": "h", "api_url": "http://AGENT"},
        {"name": "db2", "role": "LEADS2", "state": "STATE2", "host": "h", "api_url": "http://AGENT",
         "pending_restart": true},
        {"name": "db3", "role": "quorum_standby", "state": "STATE3", "host": "h",
         "api_url": "http://AGENT"},
        {"name": "w", "role": "replica", "state": "running", "api_url": "http://AGENT"}]}\
      """;

  private final InputStream terminal = System.in;

  @AfterEach
  void giveTheTerminalBack() {
    System.setIn(terminal);
  }

  private static String leads(int member) {
    var text = THREE;
    for (var it = 1; it <= 3; it++) {
      text =
          text.replace("LEADS" + it, it == member ? "leader" : "quorum_standby")
              .replace("STATE" + it, it == member ? "running" : "streaming");
    }
    return text;
  }

  private static RecordedAgent agent(Map<String, String> other) throws IOException {
    var said =
        new HashMap<>(
            Map.of(
                "/cluster", leads(1),
                "/patroni", STATUS,
                "/restart", "restarted successfully",
                "/reinitialize", "reinitialize started\nthe old data directory is kept",
                "/switchover", "Successfully switched over to \"db2\""));
    said.putAll(other);
    var agent = RecordedAgent.start(said);
    agent.after("/switchover", Map.of("/cluster", leads(2)));
    return agent;
  }

  private static Invoked run(RecordedAgent agent, String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", agent.url()));
    return Invoked.run(all.toArray(String[]::new));
  }

  private static void type(String text) {
    System.setIn(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void allMembersAreRestartedTheLeaderLast() throws IOException {
    try (var agent = agent(Map.of())) {
      type("y\n");
      var invoked = run(agent, "restart");

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out())
          .endsWith(
              """
              Are you sure you want to restart members db2, db3, db1? [y/N]: \
              Success: restart for member db2
              Success: restart for member db3
              Success: restart for member db1
              """);
      type("\n");
      assertThat(run(agent, "restart", "db2").err()).startsWith("Error: Aborting restart");
      assertThat(agent.posted()).containsExactly("/restart {}", "/restart {}", "/restart {}");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "db3 | 1 | {}",
        "main db3 db1 | 2 | {}",
        "--any | 1 | {}",
        "--pending | 1 | {'restart_pending':'true'}",
        "--role leader | 1 | {'role':'primary'}",
        "--role standby | 2 | {'role':'replica'}",
        "--role standby_leader | 0 | ",
        "--pg-version 15.18 | 3 | {'postgres_version':'15.18'}",
        "--pg-version 15.17 | 0 | ",
        "--timeout 2min db1 | 1 | {'timeout':'2min'}",
      })
  void membersAreChosenByWhatTheyAre(String options, int restarted, String conditions)
      throws IOException {
    try (var agent = agent(Map.of())) {
      var invoked = run(agent, ("restart --force " + options).split(" "));

      assertThat(invoked.err()).isEmpty();
      assertThat(agent.posted())
          .hasSize(restarted)
          .allMatch(it -> it.equals("/restart " + conditions.replace('\'', '"')));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "restart db9 | member \"db9\" does not exist in cluster main. Members: db1, db2, db3, w",
        "restart --scheduled 2030-01-01T00:00 | --scheduled: '2030-01-01T00:00' has no time zone",
        "restart --scheduled 2016-01-01T00:00Z | --scheduled: 2016-01-01T00:00:00+00:00 is in the"
            + " past",
        "restart --timeout soon | --timeout must be a positive duration",
        "restart --pg-version new | --pg-version must be a version such as 17 or 17.2",
        "restart --rolling --any | --rolling and --any cannot be used together",
        "reinit main | specify at least one member. Members: db1, db2, db3, w",
        "reinit --from-leader db2 db1 | db1 is the leader and cannot be reinitialized",
      })
  void invalidArgumentsAreRefused(String command, String message) throws IOException {
    try (var agent = agent(Map.of())) {
      var invoked = run(agent, (command + " --force").split(" "));

      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.err()).startsWith("Error: " + message);
      assertThat(agent.posted()).isEmpty();
    }
  }

  @Test
  void aMemberThatTheConditionsExcludeIsPassedOver() throws IOException {
    try (var agent =
        agent(Map.of("/restart", "503 [conditions_not_met] conditions are not met: why"))) {
      var invoked = run(agent, "restart", "--force", "db2", "db3");

      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.err())
          .isEqualTo(
              """
              Failed: restart for member db2, status code=503, (conditions are not met: why)
              Failed: restart for member db3, status code=503, (conditions are not met: why)
              Error: not restarted: db2, db3
              """);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "503 [conditions_not_met] reworded, 2",
    "503 [of_a_later_version] conditions are not met: why, 1"
  })
  void theCodeOfARefusalDecidesWhetherTheRestartContinues(String refusal, int requests)
      throws IOException {
    try (var agent = agent(Map.of("/restart", refusal))) {
      assertThat(run(agent, "restart", "--force", "db2", "db3").status()).isEqualTo(1);
      assertThat(agent.posted()).hasSize(requests);
    }
  }

  @Test
  void theRestartStopsAtTheFirstMemberThatDoesNotComeBack() throws IOException {
    try (var agent = agent(Map.of("/restart", "503 PostgreSQL did not start again: FATAL"))) {
      var invoked = run(agent, "restart", "--force");

      assertThat(invoked.status()).isEqualTo(1);
      assertThat(invoked.err())
          .isEqualTo(
              """
              Failed: restart for member db2, status code=503, (PostgreSQL did not start again: FATAL)
              Error: not restarted: db2, db3, db1
              """);
      assertThat(agent.posted()).hasSize(1);
    }
  }

  @Test
  void theAgentsNotesFollowTheLineOfSuccess() throws IOException {
    try (var agent = agent(Map.of("/restart", "restarted successfully; transactions: pid 7"))) {
      assertThat(run(agent, "restart", "--force", "db1").out())
          .endsWith("Success: restart for member db1\n  transactions: pid 7\n");
    }
  }

  /** An agent closes a connection that is idle for a minute. */
  @Test
  void aRestartWhoseAnswerIsLostIsLookedFor() throws IOException {
    try (var agent = agent(Map.of("/restart", "000"))) {
      var invoked = run(agent, "restart", "--force", "db2");

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out()).endsWith("Success: restart for member db2\n");
      assertThat(agent.posted()).hasSize(1);
    }
  }

  @Test
  void aRollingRestartEndsWithASwitchover() throws IOException {
    try (var agent = agent(Map.of())) {
      var settling =
          """
          {"conditions": [{"code": "no_failover_candidate", "severity": "warning", "text": "soon"}],
          """;
      agent.after("/switchover", Map.of("/cluster", leads(2).replaceFirst("\\{", settling)));
      var invoked = run(agent, "restart", "--rolling", "--force");

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out().strip()).endsWith("-+");
      assertThat(invoked.out())
          .contains(
              """
              Restarting the replica db2
                db2 is streaming again
              Restarting the replica db3
                db3 is streaming again
              Switching over from the leader db1, which restarts it
                Successfully switched over to "db2"
                db1 was restarted and is streaming
              """);
      assertThat(agent.posted())
          .containsExactly(
              "/restart {\"role\":\"replica\"}",
              "/restart {\"role\":\"replica\"}",
              "/switchover {\"leader\":\"db1\"}");
    }
  }

  @ParameterizedTest
  @CsvSource({"ready, waiting, false", "ready, ready, true", "waiting, waiting, true"})
  void theSwitchoverWaitsForTheLogicalSlotsThatWereReady(
      String before, String after, boolean begins) throws IOException {
    var slots =
        """
        [{"name": "orders", "type": "logical", "plugin": "pgoutput", "state": "STATE",
          "reason": "no usable copy on db3", "active": true, "ready_on": [], "retained_bytes": {}}]
        """;
    try (var agent = agent(Map.of("/slots", slots.replace("STATE", before)))) {
      agent.after("/restart", Map.of("/slots", slots.replace("STATE", after)));

      var invoked = run(agent, "restart", "--rolling", "--force", "--timeout", "1s");

      assertThat(agent.posted().getLast()).startsWith(begins ? "/switchover" : "/restart");
      assertThat(invoked.err().contains("slot orders is not ready again: no usable copy on db3"))
          .isNotEqualTo(begins);
    }
  }

  @Test
  void aLaterRestartIsLeftToTheMembersWithItsConditions() throws IOException {
    try (var agent = agent(Map.of("/restart", "202 Restart scheduled"))) {
      var at = Instant.now().plusSeconds(60).truncatedTo(ChronoUnit.SECONDS).toString();
      var options = "restart --force --role standby --pending --pg-version 15.17 --scheduled";
      var invoked = run(agent, (options + " " + at).split(" "));

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out())
          .endsWith(
              """
              Success: restart scheduled for member db2
              Success: restart scheduled for member db3
              """);
      assertThat(agent.posted())
          .hasSize(2)
          .allMatch(it ->
              it.equals(
                  "/restart {\"role\":\"replica\",\"postgres_version\":\"15.17\",\"restart_pending\":\"true\",\"schedule\":\"%s\"}"
                      .formatted(at.replace("Z", "+00:00"))));
      assertThat(run(agent, "restart", "--rolling", "--scheduled", at).err())
          .startsWith("Error: --rolling and --scheduled cannot be used together");
    }
  }

  @Test
  void aRollingRestartDoesNotBeginUnlessTheClusterIsHealthy() throws IOException {
    var cases =
        Map.of(
            leads(0), "the cluster has no leader",
            leads(1).replaceFirst("streaming", "starting"), "db2 is not healthy (state: starting)",
            leads(1).replaceFirst("streaming", "running"), "db2 is not streaming",
            leads(1)
                    .replace(
                        "\"host\": \"h\",", "\"tags\": {\"nofailover\": true}, \"host\": \"h\","),
                "no other member can replace db1 as the leader");
    for (var it : cases.entrySet()) {
      try (var agent = agent(Map.of("/cluster", it.getKey()))) {
        var invoked = run(agent, "restart", "--rolling", "--force");

        assertThat(invoked.status()).isEqualTo(1);
        assertThat(invoked.err())
            .startsWith("Error: " + it.getValue())
            .contains("; no member was restarted");
        assertThat(agent.posted()).isEmpty();
      }
    }
  }

  @Test
  void aRollingRestartStopsWhereAMemberDoesNotComeBack() throws IOException {
    try (var agent = agent(Map.of())) {
      agent.after(
          "/restart",
          Map.of("/patroni", STATUS.replace("\"streaming\"", "\"in archive recovery\"")));
      var invoked = run(agent, "restart", "--rolling", "--force", "--timeout", "1ms");

      assertThat(invoked.out()).contains("  db2 is running: in archive recovery\n");
      assertThat(invoked.err())
          .isEqualTo(
              "Error: db2 is running: in archive recovery (timed out after 0 s); not restarted:"
                  + " db3, db1\n");
      assertThat(agent.posted()).hasSize(1);
      agent.after(
          "/restart",
          Map.of(
              "/patroni",
              """
              {"state": "creating replica", "progress": {"from": "db1", "because": "no data",
               "copied_bytes": 1283457024, "total_bytes": 5133828096, "percent": 25,
               "remaining_seconds": 170}}\
              """));
      assertThat(run(agent, "restart", "--rolling", "--force", "--timeout", "1ms").out())
          .contains("  db2: creating replica from db1, 25% of 4.8 GB, about 3 min left\n");
    }
  }

  @Test
  void aNewCopyIsWaitedForWhereThatIsWanted() throws IOException {
    try (var agent = agent(Map.of())) {
      var invoked = run(agent, "reinit", "db2", "db3", "--force", "--wait");

      assertThat(invoked.err()).isEmpty();
      assertThat(invoked.out())
          .endsWith(
              """
              db2: the old data directory is kept
              Success: reinitialize started for member db2
              db3: the old data directory is kept
              Success: reinitialize started for member db3
              db2 is streaming again
              db3 is streaming again
              """);
      type("y\n");
      run(agent, "reinit", "main", "db2", "--from-leader");
      assertThat(agent.posted())
          .containsExactly(
              "/reinitialize {\"details\":true,\"force\":true}",
              "/reinitialize {\"details\":true,\"force\":true}",
              "/reinitialize {\"details\":true,\"from_leader\":true}");
    }
  }

  @Test
  void aConditionThatExcludesAllMembersIsNamed() throws IOException {
    try (var agent = agent(Map.of())) {
      assertThat(run(agent, "restart", "--pg-version", "15.17").out())
          .endsWith("Nothing to restart: no member runs an older version than 15.17\n");
      assertThat(run(agent, "restart", "--pending", "db3").out())
          .endsWith("Nothing to restart: no member has a pending restart\n");
    }
  }

  private static Invoked patronictl(RecordedAgent agent, String words) {
    return Invoked.run(Dialect.PATRONICTL, (words + " --url " + agent.url()).split(" ", -1));
  }

  @Test
  void patronictlSkipsUnknownMembersButNeverTheNameOfAnotherCluster() throws IOException {
    try (var agent = agent(Map.of())) {
      assertThat(patronictl(agent, "restart other db2 --force").status()).isEqualTo(1);
      assertThat(agent.posted()).isEmpty();

      var invoked = patronictl(agent, "restart main db9 db1 -r master --force");

      assertThat(invoked.out()).endsWith("Success: restart on member db1\n");
      assertThat(invoked.err()).isEqualTo("warning: skipping db9: not a reachable primary\n");
    }
  }

  @Test
  void patronictlFailsOnlyIfItLeavesMembersUntried() throws IOException {
    try (var agent = agent(Map.of("/restart", "503 PostgreSQL did not start again"))) {
      assertThat(patronictl(agent, "restart main db2 --force").status()).isZero();
      assertThat(patronictl(agent, "restart main --force").status()).isEqualTo(1);
      assertThat(agent.posted()).hasSize(2);
    }
  }

  @Test
  void patronictlOffersToCancelARunningCopy() throws IOException {
    try (var agent =
        agent(
            Map.of(
                "/reinitialize", "503 [clone_in_progress] creating replica already in progress"))) {
      type("y\ny\n");
      assertThat(patronictl(agent, "reinit main db2").out()).contains("Do you want to cancel it");
      assertThat(agent.posted()).hasSize(2).last().asString().contains("force");
    }
  }

  @Test
  void aWitnessIsNoCandidateForASwitchover() throws IOException {
    try (var agent = agent(Map.of())) {
      type("\nw\ny\n");
      var invoked = run(agent, "switchover");
      assertThat(invoked.out()).contains("Candidate ['db2', 'db3']");
      assertThat(invoked.err()).contains("w is a witness");
      assertThat(agent.posted()).isEmpty();
    }
  }

  /** The leader lowers a limit, and both standbys have these tags. */
  private static Invoked lowerLimit(String tags, String xlog) throws IOException {
    var pending =
        "'pending_restart_reason': {'max_connections': {'old_value': 99, 'new_value': 50}}";
    var cluster =
        leads(1)
            .replace("\"leader\"", "'leader', " + pending)
            .replace("\"quorum_standby\"", "'replica', 'tags': " + tags);
    var status = STATUS.replace("}", ", 'xlog': %s}".formatted(xlog));
    try (var agent =
        agent(
            Map.of(
                "/cluster", cluster.replace('\'', '"'), "/patroni", status.replace('\'', '"')))) {
      return run(agent, "restart", "--rolling", "--force", "--timeout", "1");
    }
  }

  @Test
  void aLoweredLimitIsAwaitedExceptOnDelayedReplicas() throws IOException {
    var behind = "{'location': 9, 'replayed_location': 1}";
    assertThat(lowerLimit("{}", behind).err()).contains("db2 has not replayed");
    var delayed = lowerLimit("{'recovery_min_apply_delay': '1h'}", behind);
    assertThat(delayed.err()).isEmpty();
    assertThat(delayed.out()).contains("db2 replays WAL late");
  }

  @Test
  void noStandbyIsRestartedWhileTheLeadersPositionIsUnknown() throws IOException {
    assertThat(lowerLimit("{}", "{}").err())
        .contains("position of db1 is not known", "not restarted: db2, db3");
  }
}
