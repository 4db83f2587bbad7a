package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.protocol.golden.Golden;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EventsTest {
  private static final String FAILOVER =
      """
      {"id": "2", "at": "2020-03-14T02:00:02.000Z", "kind": "failover", "severity": "warning", "member": "b",
       "text": "b was promoted to primary on timeline 2: the leader was lost"}
      """;
  private static final String OF_A =
      """
      {"member": "a", "unreachable": ["down", "expired"], "events": [%s,
       {"id": "3", "at": "2020-03-14T02:00:07.000Z", "kind": "condition_began", "severity": "warning",
        "member": "down", "code": "member_unreachable", "text": "down is unreachable"}]}
      """
          .formatted(FAILOVER);
  private static final String OF_B =
      """
      {"member": "b", "events": [
       {"id": "1", "at": "2020-03-13T23:00:00.000Z", "kind": "request", "severity": "note", "member": "b",
        "text": "PATCH /config on b was accepted (status 200)", "user": "admin", "address": "10.0.0.9",
        "request": "ttl=20", "reason": "a slow\\u001blink"}, %s]}
      """
          .formatted(FAILOVER);
  private static final String CLUSTER =
      """
      {"members": [{"name": "a", "api_url": "http://AGENT/patroni"}, {"name": "b", "api_url": "%s"},
       {"name": "older", "api_url": "%s"}, {"name": "down", "state": "not heard"}]}
      """;

  private static Invoked events(String... options) throws IOException {
    try (var older = RecordedAgent.start(Map.of());
        var b = RecordedAgent.start(Map.of("/event-log", OF_B));
        var a =
            RecordedAgent.start(
                Map.of("/event-log", OF_A, "/cluster", CLUSTER.formatted(b.url(), older.url())))) {
      return Invoked.run(
          Stream.concat(Stream.of("events", "--url", a.url()), Stream.of(options))
              .toArray(String[]::new));
    }
  }

  private static List<String> ids(String option) throws IOException {
    return new ObjectMapper().readTree(events("-f", "json", option).out()).findValuesAsText("id");
  }

  @Test
  void theLogsAreMergedAndTheMissingOnesNamed() throws IOException {
    var shown = events();
    assertThat(shown.status()).isZero();
    Golden.check("events.txt", shown.out() + shown.err());
  }

  @Test
  void aCountOrATimeLimitsTheEvents() throws IOException {
    assertThat(ids("-n1")).containsExactly("3");
    assertThat(ids("--since=2020-03-14")).containsExactly("2", "3");
    assertThat(ids("--since=2020-03-14 03:00:05+01:00")).containsExactly("3");
    assertThat(ids("--since=2h")).isEmpty();
    assertThat(events("--since=yesterday").err()).contains("Specify an age");
    assertThat(events("-n0").err()).contains("at least 1");
  }

  @Test
  void patroniAloneIsAnErrorAndNotAnEmptyList() throws IOException {
    try (var patroni = RecordedAgent.start(Map.of("/cluster", CLUSTER.formatted("", "")))) {
      var shown = Invoked.run("events", "--url", patroni.url());
      assertThat(shown.status()).isEqualTo(1);
      assertThat(shown.err()).contains("a: it runs Patroni");
    }
  }
}
