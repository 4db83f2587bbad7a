package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.actors.event.EventLog;
import dev.matriarch.http.LiveServer;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.status.StatusApi;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdFacts;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The failsafe endpoint and status fields of a member that uses etcd. */
class FailsafeApiTest {
  private final FailsafeEndpoint failsafe = new FailsafeEndpoint();
  private final AgentAccess sources = sources();

  private AgentAccess sources() {
    var it = LiveServer.sources(() -> Optional.of(Views.replica().view()));
    return new AgentAccess(
        it.identity(),
        it.views(),
        it.clock(),
        it.progress(),
        it.dynamic(),
        it.operator(),
        it.reload(),
        it.restart(),
        Optional.of(failsafe),
        it.certificates(),
        it.doctor(),
        _ -> CompletableFuture.completedFuture(OperatorAnswer.agentIsStarting()),
        _ -> CompletableFuture.completedFuture(Answer.text(404, "no certificates")),
        new EventLog(_ -> {}));
  }

  private String get(String path) {
    return text(new StatusApi(sources).answer("GET", path, "").toCompletableFuture().join());
  }

  private static String text(Answer answer) {
    return answer.content().map(Answer.Content::text).orElse("");
  }

  @ParameterizedTest
  @CsvSource({
    "ACCEPTED, 200, Accepted",
    "LEADS, 500, Running as a leader",
    "OFF, 502, failsafe mode is not enabled"
  })
  void aLeaderIsAnsweredInPatronisWords(FailsafeAnswer answer, int status, String text) {
    failsafe.open(it -> it.complete(answer));
    var orders = new ControlApi(sources);

    assertThat(orders.handles("POST", "/failsafe")).isTrue();
    var told =
        orders.answer("POST", "/failsafe", "", "{\"name\": \"db1\"}").toCompletableFuture().join();

    assertThat(told.status()).isEqualTo(status);
    assertThat(text(told)).isEqualTo(text);
    assertThat(told.headers().containsKey("lsn")).isEqualTo(answer == FailsafeAnswer.ACCEPTED);
  }

  @Test
  void patronisWakeupIsNeitherRefusedNorAChange() {
    var orders = new ControlApi(sources);

    assertThat(orders.answer("POST", "/wakeup", "", "").toCompletableFuture().join().status())
        .isEqualTo(200);
    assertThat(orders.isChange("POST", "/wakeup")).isFalse();
  }

  @Test
  void membersThatElectTheirLeaderAreNotAsked() {
    var elected = LiveServer.sources(() -> Optional.of(Views.replica().view()));

    assertThat(new ControlApi(elected).handles("POST", "/failsafe")).isFalse();
  }

  @Test
  void theApiReportsTheFailsafeMembersAndWhetherTheMemberCouldLead() {
    var self = Views.replica().view().self().node();
    var api = "http://10.0.0.1:8008/patroni";
    failsafe.show(
        new EtcdFacts(
            false, false, false, true, true, Optional.of(Map.of(self, api)), Continuity.UNKNOWN));

    assertThat(get("/failsafe")).isEqualTo("{\"%s\": \"%s\"}".formatted(self, api));
    assertThat(get("/patroni"))
        .contains(
            "\"failsafe_mode_is_active\": true",
            "\"watchdog_failed\": true",
            "\"matriarch\": {\"could_lead\": false}");
    assertThat(get("/metrics").lines().filter(it -> it.startsWith("patroni_failsafe")))
        .hasSize(3)
        .allMatch(it -> it.endsWith(" 1"));

    failsafe.show(
        new EtcdFacts(
            true,
            true,
            true,
            false,
            false,
            Optional.of(Map.of(new NodeId("x"), api)),
            Continuity.CAUGHT_UP));
    assertThat(get("/patroni"))
        .doesNotContain("failsafe", "watchdog")
        .contains("\"matriarch\": {\"could_lead\": true, \"caught_up\": true, \"unbound\": true}");
    assertThat(get("/metrics").lines().filter(it -> it.startsWith("patroni_failsafe")))
        .allMatch(it -> it.endsWith(" 0"));
  }
}
