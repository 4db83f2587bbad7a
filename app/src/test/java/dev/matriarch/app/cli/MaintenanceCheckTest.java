package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MaintenanceCheckTest {
  private static final Map<String, String> KINDS =
      Map.of(
          "sync", standby("sync_standby", "streaming", "\"tags\": {}"),
          "async", standby("replica", "streaming", "\"tags\": {}"),
          "nosync", standby("replica", "streaming", "\"tags\": {\"nosync\": true}"),
          "stopped", standby("replica", "stopped", "\"tags\": {}"),
          "away", standby("replica", "stopped", "\"tags\": {\"maintenance\": true}"),
          "backup",
              standby(
                  "sync_standby",
                  "streaming",
                  "\"backup\": {\"job\": {\"id\": 1, \"state\": \"running\", \"percent\": 5}}"),
          "witness", "\"role\": \"replica\", \"state\": \"stopped\"",
          "lost", "\"role\": \"replica\", \"state\": \"not heard\"");

  private final Map<String, String> responses = new HashMap<>(Map.of("/slots", "[]"));

  private static String standby(String role, String state, String more) {
    return "\"host\": \"h\", \"role\": \"%s\", \"state\": \"%s\", %s".formatted(role, state, more);
  }

  private Invoked check(String words, String db2, String db3, String more) throws IOException {
    responses.put(
        "/cluster",
        """
        {"scope": "main", %s "members": [
          {"name": "db1", "host": "h", "role": "leader", "state": "running",
           "api_url": "http://AGENT/patroni"},
          {"name": "db2", %s}, {"name": "db3", %s}]}\
        """
            .formatted(more, KINDS.get(db2), KINDS.get(db3)));
    try (var agent = RecordedAgent.start(responses)) {
      var result = Invoked.run("maintenance %s --url %s".formatted(words, agent.url()).split(" "));
      assertThat(agent.posted()).isEmpty();
      return result;
    }
  }

  private static void expect(Invoked result, int status, String text) {
    assertThat(status == 0 ? result.out() : result.err()).contains(text);
    assertThat(result.status()).isEqualTo(status);
  }

  @ParameterizedTest
  @CsvSource({
    "db2, sync, sync, 0, can spare db2.",
    "db2, sync, async, 0, can spare db2.",
    "db2, away, sync, 0, can spare db2.",
    "db1, sync, async, 0, can spare db1 after a switchover.",
    "db2, away, async, 1, no other standby is synchronous",
    "db2, async, async, 1, no other standby is synchronous",
    "db2, sync, nosync, 1, no standby that can be synchronous",
    "db2, sync, witness, 1, no standby that can be synchronous",
    "db1, sync, witness, 1, no standby that can be synchronous",
    "db2, sync, away, 1, db3 is in maintenance mode",
    "db2, sync, lost, 1, db3 is unreachable",
    "db2, stopped, sync, 1, db2 is not healthy",
    "db2, backup, sync, 1, db2 is taking a backup",
    "db9, sync, sync, 1, does not exist"
  })
  void theOthersMustBeHealthyAndOneOfThemSynchronous(
      String name, String db2, String db3, int status, String text) throws IOException {
    expect(check(name + " check", db2, db3, ""), status, text);
  }

  @ParameterizedTest
  @CsvSource({
    "cannot_be_promoted, warning, db3, 1",
    "code_of_a_newer_agent, warning, db1, 1",
    "rehearsal_pending, note, db3, 1",
    "not_replicating, warning, db2, 0",
    "members_differ, warning, db3, 0",
    "restart_pending, note, db3, 0"
  })
  void conditionsOfTheOthersCount(String code, String severity, String member, int status)
      throws IOException {
    var conditions =
        """
        "conditions": [{"code": "%s", "severity": "%s", "member": "%s", "text": "why"}],\
        """
            .formatted(code, severity, member);
    expect(
        check("db2 check", "away", "sync", conditions),
        status,
        status == 0 ? "can spare" : code + ": why");
  }

  @ParameterizedTest
  @CsvSource({"db2, waiting, 1", "db2, not kept, 0", "db1, not kept, 1", "db1, ready, 0"})
  void aLogicalSlotMustNotBeAtRisk(String name, String state, int status) throws IOException {
    responses.put(
        "/slots",
        """
        [{"name": "cdc", "type": "logical", "plugin": "pgoutput", "state": "%s", "active": true,
          "ready_on": [], "retained_bytes": {}}]\
        """
            .formatted(state));
    expect(
        check(name + " check", "sync", "sync", ""),
        status,
        status == 0 ? "can spare" : "logical slot cdc");
  }

  @Test
  void slotsThatCannotBeReadAreNotTakenForNone() throws IOException {
    responses.remove("/slots");

    expect(check("db1 check", "sync", "sync", ""), 1, "does not report its replication slots");
  }

  @Test
  void theLeaderIsNotSparedIfItsSwitchoverDiscardsSomething() throws IOException {
    responses.put("/check-switchover", "{\"warnings\": [\"the table cache is emptied\"]}");

    expect(check("db1 check", "sync", "sync", ""), 1, "the table cache is emptied");
    expect(check("db2 check", "sync", "sync", ""), 0, "can spare");
  }

  @Test
  void aLeaderThatCannotLookForLossesIsNotSpared() throws IOException {
    responses.put("/check-switchover", "404 not found");

    expect(check("db1 check", "sync", "sync", ""), 1, "could not check db1 for unlogged tables");
  }

  @Test
  void itWaitsOnlyWithATimeout() throws IOException {
    expect(
        check("db2 check --timeout 1", "sync", "sync", "\"pause\": true,"),
        1,
        "is paused (timed out");
    expect(check("db2 check --drain", "sync", "sync", ""), 1, "check cannot be used with");
  }
}
