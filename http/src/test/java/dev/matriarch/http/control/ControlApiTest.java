package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.pem.ClientTls;
import dev.matriarch.config.settings.AllowedHost;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Allowlist;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.http.LiveServer;
import dev.matriarch.http.RestPort;
import dev.matriarch.http.RestServer;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.postgres.os.Latest;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RestartRequest;
import dev.matriarch.protocol.operator.request.RestartRequest.Conditions;
import dev.matriarch.protocol.operator.request.RestartRequest.Role;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledRestart;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The change requests of the REST API. */
class ControlApiTest {
  private final List<OperatorRequest> asked = new ArrayList<>();
  private OperatorAnswer outcome = new OperatorAnswer(Result.DONE, "done");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "/failover   | {}                                  | 400 | Failover could be performed only"
            + " to a specific candidate",
        "/failover   | {'leader': 'db1'}                   | 400 | Failover could be performed only"
            + " to a specific candidate",
        "/switchover | {'candidate': 'db2'}                | 400 | Switchover could be performed"
            + " only from a specific leader",
        "/failover   | {'candidate': 'db2', 'scheduled_at': 'x'} | 400 | Failover can't be"
            + " scheduled",
        "/switchover | {'leader': 'db1', 'scheduled_at': '2016-01-01T00:00+00'} | 422 |"
            + " 2016-01-01T00:00:00+00:00 is in the past",
        "/switchover | {'leader': 'db1', 'scheduled_at': '2016-01-01T00:00'} | 400 |"
            + " '2016-01-01T00:00' has no time zone",
        "/switchover | {'leader': 'db1', 'scheduled_at': 'x'} | 422 | 'x' is not a valid time",
        "/switchover | {'leader': 'db1', 'canddate': 'db2'} | 400 | POST /switchover does not"
            + " accept the field 'canddate'",
        "/restart | {'pending': true} | 400 | POST /restart does not accept the field 'pending'",
        "/rotate-password | {'accounts': ['rewind'], 'pasword': 'x'} | 400 | POST /rotate-password"
            + " does not accept the field 'pasword'",
        "/reload | {'member': 'db2'} | 400 | POST /reload does not accept",
        "/reinitialize | {'member': 'db2'} | 400 | POST /reinitialize does not accept",
        "/members | {'action': 'remove', 'member': 'db2', 'dryrun': true} | 400 | POST /members"
            + " does not accept",
        "/restore | {} | 400 | the field step",
        "/upgrade | {} | 400 | the field step",
        "/upgrade | {'step': 'check', 'to': '17'} | 400 | the field to",
        "/upgrade | {'step': 'check', 'to': 17, 'max_outage': 0} | 400 | the field max_outage",
        "/upgrade | {'step': 'check', 'to': 17, 'keep': false} | 400 | the field keep",
        "/upgrade | {'step': 'check', 'to': 17, 'confirm': 'no'} | 400 | the field confirm",
        "/upgrade | {'step': 'revert'} | 400 | the field id",
        "/restore | {'step': 'begin'} | 400 | the field to",
        "/restore | {'step': 'begin', 'to': '2027-03-14 02:00'} | 400 | the field to",
        "/restore | {'step': 'begin', 'to': 'latest', 'confirm': 'no'} | 400 | the field confirm",
        "/restore | {'step': 'confirm'} | 400 | the field directory",
        "/restore | {'step': 'finish', 'directories': 'a'} | 400 | the field directories",
        "/list-drops | {'from': '../x'} | 400 | from must be the name of a WAL segment",
        "/dump | {'step': 'confirm'} | 400 | the field step",
        "/dump | {'step': 'begin', 'to': 'latest'} | 400 | the field database",
        "/dump | {'step': 'begin', 'database': 'a'} | 400 | the field to",
        "/dump | {'step': 'begin', 'database': 'a', 'tables': 't'} | 400 | the field tables",
        "/dump | {'step': 'begin', 'database': 'a', 'tables': ['']} | 400 | the field tables",
        "/accept-data | {} | 400 | the field step",
        "/accept-data | {'step': 'accept'} | 400 | the field fingerprint",
        "/accept-data | {'step': 'check', 'directory': 1} | 400 | the field directory",
        "/accept-data | {'step': 'binaries'} | 400 | the field major",
        "/accept-data | {'step': 'accept', 'fingerprint': 'f', 'id': '0'} | 400 | the field id",
        "/accept-data | {'step': 'accept', 'fingerprint': 'f', 'others': ['b']} | 400 | the field"
            + " id",
        "/restart    | {'schedule': 'x'}                   | 422 | 'x' is not a valid time",
        "/restart    | {'schedule': '2016-01-01T00:00'}    | 400 | '2016-01-01T00:00' has no time",
        "/switchover | {'leader': 'db1', 'candidate': 'db1'} | 400 | Switchover target and source"
            + " are the same",
        "/switchover | {'leader':                          | 400 | the request body is not valid"
            + " JSON",
        "/switchover | ['db1']                             | 400 | the request body must be a JSON"
            + " object",
      })
  void aCallThatCannotBeMeantIsRefused(String path, String body, int status, String text) {
    var answer = post(path, body.replace('\'', '"'));
    assertThat(answer.status()).isEqualTo(status);
    assertThat(text(answer)).startsWith(text);
    assertThat(asked).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"DONE, 200", "NOT_POSSIBLE, 412", "BUSY, 409", "FAILED, 503", "UNKNOWN, 503"})
  void theOutcomeIsAStatusAndAText(Result result, int status) {
    outcome = new OperatorAnswer(result, "what happened");
    var answer = post("/switchover", "{\"leader\": \"db1\"}");
    assertThat(answer.status()).isEqualTo(status);
    assertThat(text(answer)).isEqualTo("what happened");
  }

  @Test
  void theRequestNamesLeaderAndCandidate() {
    post("/switchover", "{\"leader\": \"db1\", \"candidate\": \"db2\"}");
    post("/switchover", "{\"leader\": \"db1\", \"member\": \"db3\"}");
    post("/switchover", "{\"leader\": \"db1\", \"candidate\": null}");
    post("/failover", "{\"candidate\": \"db2\"}");
    post("/failover", "{\"leader\": \"db1\", \"candidate\": \"db2\"}");
    var db1 = Optional.of(Views.DB1);
    var db2 = Optional.of(Views.DB2);
    assertThat(asked)
        .containsExactly(
            new SwitchoverRequest(Kind.SWITCHOVER, db1, db2),
            new SwitchoverRequest(Kind.SWITCHOVER, db1, Optional.of(Views.DB3)),
            new SwitchoverRequest(Kind.SWITCHOVER, db1, Optional.empty()),
            new SwitchoverRequest(Kind.FAILOVER, Optional.empty(), db2),
            new SwitchoverRequest(Kind.SWITCHOVER, db1, db2));
  }

  @Test
  void aCandidateMustBeOnTheNamedSite() {
    var api =
        new ControlApi(LiveServer.sources(() -> Optional.of(Views.replica().view()), this::ask));
    var body = "{\"leader\": \"db1\", \"candidate\": \"db2\", \"site\": \"dc2\"}";

    var answer = api.answer("POST", "/switchover", "", body).toCompletableFuture().join();

    assertThat(text(answer)).isEqualTo("db2 is not on site dc2");
    assertThat(asked).isEmpty();
  }

  @Test
  void aSiteIsPassedOnButNotScheduled() {
    var body =
        "{\"candidate\": null, \"leader\": \"db1\", \"site\": \"dc2\", \"reason\": \"drill\"%s}";
    var later =
        post(
            "/switchover",
            body.formatted(", \"scheduled_at\": \"%s\"".formatted(Instant.now().plusSeconds(60))));
    post("/switchover", body.formatted(""));

    assertThat(later.status()).isEqualTo(400);
    assertThat(text(later)).contains("Name a candidate");
    assertThat(asked)
        .containsExactly(
            new SwitchoverRequest(
                Kind.SWITCHOVER,
                Optional.of(Views.DB1),
                Optional.empty(),
                false,
                Optional.of("dc2")));
  }

  @Test
  void aRequestWithATimeIsScheduledAndCanBeCanceled() {
    var at = Instant.now().plusSeconds(60).truncatedTo(ChronoUnit.SECONDS);
    var shown = at.toString().replace("Z", "+00:00");
    var plan = "{\"leader\": \"db1\", \"candidate\": \"db2\", \"scheduled_at\": \"%s\"}";
    assertThat(post("/switchover", plan.formatted(at)).status()).isEqualTo(202);
    assertThat(post("/switchover", plan.formatted("now")).status()).isEqualTo(200);
    var restart = "{\"schedule\": \"%s\", \"role\": \"replica\"}".formatted(at);
    assertThat(post("/restart", restart).status()).isEqualTo(202);
    assertThat(delete("/switchover").status()).isEqualTo(200);
    assertThat(delete("/restart").status()).isEqualTo(200);
    var db2 = Optional.of(Views.DB2);
    var replicas = new Conditions(Optional.of(Role.REPLICA), Optional.empty(), false);
    assertThat(asked)
        .containsExactly(
            new SwitchoverSchedule(Optional.of(new ScheduledSwitchover(shown, Views.DB1, db2))),
            new SwitchoverRequest(Kind.SWITCHOVER, Optional.of(Views.DB1), db2),
            new RestartSchedule(
                Optional.of(
                    new ScheduledRestart(shown, new RestartRequest(replicas, Optional.empty())))),
            new SwitchoverSchedule(Optional.empty()),
            new RestartSchedule(Optional.empty()));
    outcome = OperatorAnswer.notPossible("no switchover is scheduled");
    assertThat(delete("/switchover")).isEqualTo(Answer.text(404, outcome.text()));
    outcome = new OperatorAnswer(Result.BUSY, "Another restart is already scheduled");
    assertThat(post("/restart", restart).status()).isEqualTo(409);
  }

  private Answer delete(String path) {
    return api().answer("DELETE", path, "", "").toCompletableFuture().join();
  }

  @Test
  void aRequestWithoutARouteIsNotTakenForAnother() {
    var body = "{\"candidate\": \"db2\"}";

    assertThatThrownBy(() -> post("/forgotten", body)).isInstanceOf(NoSuchElementException.class);
    assertThatThrownBy(() -> api().answer("DELETE", "/failover", "", body))
        .isInstanceOf(NoSuchElementException.class);
    assertThat(asked).isEmpty();
  }

  @Test
  void anInternalFailureIsA503() {
    var sources =
        LiveServer.sources(
            Optional::empty,
            _ -> CompletableFuture.failedFuture(new IllegalStateException("gone")));
    var answer =
        new ControlApi(sources)
            .answer("POST", "/switchover", "", "{\"leader\": \"db1\"}")
            .toCompletableFuture()
            .join();
    assertThat(answer.status()).isEqualTo(503);
  }

  @Test
  void settingsAreMergedOrReplacedAndAllOfThemAreTheAnswer() {
    outcome = new OperatorAnswer(Result.DONE, "{\"ttl\":7}");
    var body = "{\"ttl\": 7, \"pause\": null}";
    var patched =
        api().answer("PATCH", "/config", "expected=ab", body).toCompletableFuture().join();
    assertThat(patched.content()).contains(new Answer.Content(Answer.Form.JSON, "{\"ttl\":7}"));
    api().answer("PUT", "/config", "", "{}").toCompletableFuture().join();
    assertThat(asked)
        .containsExactly(
            new SettingsRequest(false, "{\"ttl\":7,\"pause\":null}", Optional.of("ab")),
            new SettingsRequest(true, "{}", Optional.empty()));
    outcome = new OperatorAnswer(Result.WRONG, "ttl: no");
    assertThat(api().answer("PATCH", "/config", "", body).toCompletableFuture().join())
        .isEqualTo(Answer.text(400, "ttl: no"));
  }

  @Test
  void anEmptyOrDeeplyNestedPatchDoesNotReachTheLeader() {
    for (var body : List.of("{}", "{\"a\":".repeat(990) + "1" + "}".repeat(990))) {
      assertThat(api().answer("PATCH", "/config", "", body).toCompletableFuture().join().status())
          .isEqualTo(400);
    }
    assertThat(asked).isEmpty();
  }

  @Test
  void aRestartHasPatronisConditions() {
    post("/restart", "");
    post(
        "/restart",
        "{\"role\": \"replica\", \"postgres_version\": \"17.2\", \"timeout\": \"2min\","
            + " \"restart_pending\": false}");
    assertThat(asked)
        .containsExactly(
            new RestartRequest(
                new Conditions(Optional.empty(), Optional.empty(), false), Optional.empty()),
            new RestartRequest(
                new Conditions(Optional.of(Role.REPLICA), Optional.of(170_002), true),
                Optional.of(Duration.ofMinutes(2))));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{'role': 'boss'}", "{'postgres_version': 'x'}", "{'timeout': 0}", "{'rol': 1}"})
  void aRestartThatCannotBeMeantIsRefused(String body) {
    assertThat(post("/restart", body.replace('\'', '"')).status()).isEqualTo(400);
    assertThat(asked).isEmpty();
  }

  @Test
  void aFailedReinitializationIsA503AsWithPatroni() {
    outcome = new OperatorAnswer(Result.FAILED, "I am the leader, can not reinitialize");
    assertThat(post("/reinitialize", "{\"force\": true, \"from_leader\": true}"))
        .isEqualTo(Answer.text(503, outcome.text()));
    assertThat(asked).containsExactly(new RebuildRequest(true, false, false, true));
  }

  @Test
  void otherCallsThatWouldChangeSomethingAreNotTaken() {
    assertThat(api().handles("GET", "/reload")).isFalse();
    assertThat(api().handles("POST", "/sigterm")).isFalse();
    assertThat(api().handles("GET", "/switchover")).isFalse();
    assertThat(api().handles("DELETE", "/failover")).isFalse();
  }

  @Test
  void aLoginIsAskedForWhereOneIsConfigured() throws Exception {
    var kit = LiveServer.newKit("");
    try {
      var listen = new Endpoint("127.0.0.1", LiveServer.freePort());
      var login = Optional.of(new Login("admin", "se:cret"));
      var settings =
          new RestApiSettings(
              listen,
              listen,
              login,
              Allowlist.ANYWHERE,
              Optional.empty(),
              Map.of(),
              ServerTokens.ORIGINAL,
              true,
              ClientTls.DEFAULT);
      var server =
          RestServer.start(
              kit.system(),
              () -> new RestPort(settings, Optional.empty()),
              LiveServer.sources(Optional::empty, this::ask));
      var port = listen.port();
      assertThat(call(port, ""))
          .contains(" 401 ")
          .contains("WWW-Authenticate: Basic realm=\"Patroni\"")
          .endsWith("no auth header received");
      assertThat(call(port, basic("admin:wrong"))).contains(" 401 ").endsWith("not authenticated");
      assertThat(call(port, "Authorization: Bearer x\r\n")).contains(" 401 ");
      assertThat(asked).isEmpty();
      assertThat(call(port, basic("admin:se:cret"))).contains(" 200 ").endsWith("done");
      assertThat(asked).hasSize(1);
      assertThat(exchange(port, "GET /patroni HTTP/1.0\r\n\r\n")).doesNotContain(" 401 ");
      server.close();
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aClientOutsideTheAllowlistCanOnlyReadUntilTheSettingsChange() throws Exception {
    var kit = LiveServer.newKit("");
    try {
      var port = LiveServer.freePort();
      var settings = new Latest<>(allowing(port, new Allowlist(List.of(), true)));
      var view = Optional.of(Views.leader().view());
      var server =
          RestServer.start(
              kit.system(),
              () -> new RestPort(settings.get(), Optional.empty()),
              LiveServer.sources(() -> view, this::ask));
      assertThat(call(port, "")).contains(" 403 ").endsWith("Access is denied");
      assertThat(exchange(port, "OPTIONS /primary HTTP/1.0\r\n\r\n")).contains(" 200 ");
      assertThat(asked).isEmpty();
      var loopback = AllowedHost.parse("127.0.0.0/8").stream().toList();
      settings.set(allowing(port, new Allowlist(loopback, true)));
      assertThat(call(port, "")).contains(" 200 ");
      assertThat(exchange(port, "POST /members HTTP/1.0\r\n\r\n"))
          .contains(" 403 ", "requires a login");
      server.close();
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static RestApiSettings allowing(int port, Allowlist allowlist) {
    var at = new Endpoint("127.0.0.1", port);
    return new RestApiSettings(
        at,
        at,
        Optional.empty(),
        allowlist,
        Optional.empty(),
        Map.of(),
        ServerTokens.ORIGINAL,
        true,
        ClientTls.DEFAULT);
  }

  private static String basic(String login) {
    var encoded = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
    return "Authorization: Basic %s\r\n".formatted(encoded);
  }

  @Test
  void aRefusalHasItsCodeInAHeaderBesideTheText() {
    outcome = OperatorAnswer.agentIsStarting();
    for (var path : List.of("/restart", "/reinitialize", "/backup")) {
      var answer = post(path, "{}");
      assertThat(answer.headers()).containsEntry("X-Matriarch-Refusal", "try_again");
      assertThat(text(answer)).isEqualTo(outcome.text());
    }
  }

  @Test
  void aSwitchoverThatIsStillRunningSaysSoInAHeaderAndAfterPatronisText() {
    outcome = OperatorAnswer.unknown("switchover", Duration.ofSeconds(20));
    var note = SwitchoverNote.of("switchover", Views.DB1, "waiting for a checkpoint");
    var view = Views.leader().reporting(note).view();
    var api = new ControlApi(LiveServer.sources(() -> Optional.of(view), this::ask));

    var answer =
        api.answer("POST", "/switchover", "", "{\"leader\": \"db2\"}").toCompletableFuture().join();

    assertThat(answer.status()).isEqualTo(503);
    assertThat(answer.headers()).containsEntry("X-Matriarch-Refusal", "no_result_yet");
    assertThat(text(answer)).isEqualTo(outcome.text() + "; " + note.text());
  }

  private static String call(int port, String header) throws Exception {
    var body = "{\"leader\": \"db1\"}";
    return exchange(
        port,
        "POST /switchover HTTP/1.0\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n%s"
            .formatted(header, body.length(), body));
  }

  private static String exchange(int port, String request) throws Exception {
    try (var connection =
        new LiveServer.Connection(new Socket(InetAddress.getLoopbackAddress(), port))) {
      connection.send(request);
      return connection.rest();
    }
  }

  private ControlApi api() {
    return new ControlApi(LiveServer.sources(Optional::empty, this::ask));
  }

  private CompletableFuture<OperatorAnswer> ask(OperatorRequest request) {
    asked.add(request);
    return CompletableFuture.completedFuture(outcome);
  }

  private Answer post(String path, String body) {
    return api().answer("POST", path, "", body).toCompletableFuture().join();
  }

  private static String text(Answer answer) {
    return answer.content().orElseThrow().text();
  }
}
