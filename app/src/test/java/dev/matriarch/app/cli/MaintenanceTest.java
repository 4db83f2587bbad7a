package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MaintenanceTest {
  private static Invoked run(String fields, String words) throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "leader", "state": "running", "api_url": "http://AGENT/patroni"},
          {"name": "db2", "role": "replica", "tags": {"maintenance": true}, %s}],
         "conditions": [
          {"code": "task_failing", "severity": "warning", "text": "db1: a task keeps failing"},
          {"code": "restart_pending", "severity": "note", "text": "db1 has a pending restart"}]}\
        """
            .formatted(fields);
    try (var agent =
        RecordedAgent.start(
            Map.of("/cluster", cluster, "/config", "{\"maintenance\": [\"db2\"]}"))) {
      return Invoked.run("maintenance db2 %s --url %s".formatted(words, agent.url()).split(" "));
    }
  }

  private static String withClients(int first, int second) {
    return """
    "state": "streaming", "pgbouncer": ["open", "open"], "pgbouncer_processes": [
      {"version": "1.24.1", "prepared_statements": true, "clients": %d},
      {"version": "1.24.1", "prepared_statements": true, "clients": %d}]\
    """
        .formatted(first, second);
  }

  @Test
  void theRemainingClientsOfAllProcessesAreShown() throws IOException {
    var result = run(withClients(2, 3), "on");

    assertThat(result.status()).isZero();
    assertThat(result.out()).contains("PgBouncer on db2 has 5 clients", "db2 on --drain");
  }

  @Test
  void aDrainSucceedsOnlyWithoutClients() throws IOException {
    var busy = run(withClients(0, 1), "on --drain --timeout 1");
    assertThat(busy.status()).isEqualTo(1);
    assertThat(busy.err()).contains("PgBouncer on db2 has 1 client (timed out");

    var drained = run(withClients(0, 0), "on --drain");
    assertThat(drained.status()).isZero();
    assertThat(drained.out()).contains("db2 is drained");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "state": "not heard"                        | db2 is unreachable
          "state": "streaming", "pgbouncer": ["open"] | it does not answer
          """)
  void clientsThatCannotBeCountedFailOnlyADrain(String fields, String error) throws IOException {
    assertThat(run(fields, "on").status()).isZero();

    var drain = run(fields, "on --drain --timeout 1");
    assertThat(drain.status()).isEqualTo(1);
    assertThat(drain.err()).contains(error);
  }

  @Test
  void onlyAChangeThatTheMemberHasAppliedIsASuccess() throws IOException {
    var ignored = run("\"state\": \"streaming\"", "off --timeout 1");
    assertThat(ignored.status()).isEqualTo(1);
    assertThat(ignored.err()).contains("db2 has not applied the change yet");
    assertThat(ignored.out())
        .containsOnlyOnce("WARNING task_failing: db1: a task keeps failing")
        .doesNotContain("Success", "pending restart");

    assertThat(run("\"state\": \"streaming\"", "on --no-wait").out())
        .contains("has not confirmed it")
        .doesNotContain("Success");
    assertThat(run("\"state\": \"not heard\"", "off").out())
        .contains("applies it when it returns")
        .doesNotContain("Success");
  }

  @Test
  void aMemberWithoutPgBouncerIsNotCalledDrained() throws IOException {
    var result = run("\"state\": \"streaming\"", "on --drain");

    assertThat(result.status()).isZero();
    assertThat(result.out()).contains("db2 has no PgBouncer").doesNotContain("is drained");
  }

  @ParameterizedTest
  @CsvSource({
    "off --drain, --drain cannot be used with",
    "on --drain --no-wait, --drain cannot be used with",
    "on --timeout soon, --timeout must be a positive duration"
  })
  void contradictoryOptionsAreRefused(String words, String error) throws IOException {
    assertThat(run(withClients(0, 0), words).err()).contains(error);
  }
}
