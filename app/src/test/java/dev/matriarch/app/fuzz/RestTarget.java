package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.event.EventLog;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.http.control.AuditEntry;
import dev.matriarch.http.control.ControlApi;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Each endpoint either rejects a body without side effects, or turns it into exactly one request.
 */
final class RestTarget implements Target {
  private static final List<String> PATHS =
      List.of(
          "/switchover",
          "/failover",
          "/restart",
          "/reinitialize",
          "/remove",
          "/members",
          "/accept-data",
          "/restore",
          "/dump",
          "/list-drops",
          "/upgrade",
          "/leave-store",
          "/config");

  @Override
  public List<String> samples() {
    var later = Instant.now().plus(Duration.ofDays(1));
    return List.of(
        """
        {"step": "accept", "directory": "data.new", "fingerprint": "7:17:1:0/1", "major": 17,
         "id": "00000000000000a1", "others": ["b"], "ignore_unreachable": true}\
        """,
        """
        {"leader": "a", "candidate": "b", "member": "c", "scheduled_at": "%s", "site": "d"}\
        """
            .formatted(later),
        """
        {"schedule": "%s", "role": "replica", "postgres_version": "17.2", "timeout": "2min",
         "restart_pending": true, "reason": "a"}\
        """
            .formatted(later));
  }

  @Override
  public void check(String input) {
    var asked = new ArrayList<OperatorRequest>();
    var api =
        new ControlApi(
            new AgentAccess(
                new Identity("1", "main", new NodeId("a")),
                Optional::empty,
                () -> Duration.ZERO,
                () -> CompletableFuture.completedStage(Optional.empty()),
                () -> DynamicSettingsReader.read(Map.of()).settings(),
                request -> {
                  asked.add(request);
                  return CompletableFuture.completedStage(
                      new OperatorAnswer(OperatorAnswer.Result.DONE, "{}"));
                },
                () -> {},
                () -> CompletableFuture.completedStage(OperatorAnswer.notPossible("no launcher")),
                Optional.empty(),
                Map::of,
                () -> CompletableFuture.completedStage(Answer.text(501, "no host checks")),
                _ -> CompletableFuture.completedFuture(OperatorAnswer.agentIsStarting()),
                _ -> CompletableFuture.completedFuture(Answer.text(404, "no certificates")),
                new EventLog(_ -> {})));
    for (var path : PATHS) {
      asked.clear();
      var method = path.equals("/config") ? "PATCH" : "POST";
      var status = api.answer(method, path, "", input).toCompletableFuture().join().status();
      assertThat(status).as(path).isIn(200, 202, 400, 422);
      assertThat(asked).as(path).hasSize(status < 400 ? 1 : 0);
    }
    assertThat(AuditEntry.reason("/restart", input, input).orElse("")).doesNotContain("\n", "\r");
  }

  @Override
  public String sized(int entries) {
    return "{\"leader\": \"a\", %s}".formatted(Target.repeated("\"key%d\": [1]", entries));
  }
}
