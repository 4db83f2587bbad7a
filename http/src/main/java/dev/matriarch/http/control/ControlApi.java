package dev.matriarch.http.control;

import static dev.matriarch.http.control.ControlRoute.change;
import static dev.matriarch.http.control.ControlRoute.inquiry;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.http.control.ControlRoute.Handler;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.SwitchoverNote;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.BackupInspection;
import dev.matriarch.protocol.operator.request.DropSearchRequest;
import dev.matriarch.protocol.operator.request.LeaveEtcdRequest;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RemovalRequest;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.operator.request.SourceRequest;
import dev.matriarch.protocol.operator.request.SwitchoverCheckRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the change requests of the REST API, compatibly with Patroni. */
public final class ControlApi {
  private static final Logger LOG = LoggerFactory.getLogger(ControlApi.class);

  public static final String CONFIG = "/config";
  public static final String MEMBERS = "/members";
  public static final String CERTIFICATES = "/certificates";
  public static final String FAILSAFE = "/failsafe";

  private final AgentAccess sources;
  private final Map<String, ControlRoute> routes;

  public ControlApi(AgentAccess sources) {
    this.sources = sources;
    routes =
        Stream.concat(routes(), sources.store().stream().flatMap(this::peerRoutes))
            .collect(Collectors.toUnmodifiableMap(ControlRoute::name, it -> it));
  }

  /** The calls between the members of a cluster that uses etcd. */
  private Stream<ControlRoute> peerRoutes(FailsafeEndpoint etcd) {
    return Stream.of(
        // Its fields are not used, and a refusal would stop the leader's primary.
        inquiry("POST " + FAILSAFE, body(_ -> failsafe(etcd))).withAnyField(),
        // Patroni announces a promotion, which the watch on etcd has already reported.
        inquiry("POST /wakeup", (_, _) -> now(Answer.text(200, "OK"))));
  }

  private Stream<ControlRoute> routes() {
    return Stream.of(
        change("POST /switchover", body(it -> order(Kind.SWITCHOVER, it)))
            .with(SwitchoverBody.Field.values()),
        change("DELETE /switchover", (_, _) -> cancel(new SwitchoverSchedule(Optional.empty()))),
        change("POST /failover", body(it -> order(Kind.FAILOVER, it)))
            .with(SwitchoverBody.Field.values()),
        change("PATCH " + CONFIG, configure(false)).withAnyField(),
        change("PUT " + CONFIG, configure(true)).withAnyField(),
        change("POST /restart", optionalBody(this::restart)).with(RestartBody.Field.values()),
        change("DELETE /restart", (_, _) -> cancel(new RestartSchedule(Optional.empty()))),
        change("POST /restart-agent", (_, _) -> restartAgent()),
        change("POST /reinitialize", optionalBody(this::reinitialize)).with(RebuildField.values()),
        change("POST /reload", (_, _) -> reload()),
        change("POST /backup", optionalBody(it -> BackupApi.answer(it, sources, this::ask)))
            .with(BackupApi.Field.values()),
        change("POST /test-backup", (_, _) -> testBackup()),
        change("POST /accept-data", body(this::acceptData)).with(AcceptDataBody.Field.values()),
        change("POST /restore", request(RestoreBody::read))
            .with(RestoreBody.Field.values())
            .polledBy(RestoreBody.Field.STEP, "status"),
        change("POST /dump", request(DumpBody::read))
            .with(DumpBody.Field.values())
            .polledBy(DumpBody.Field.STEP, "status"),
        change("POST /upgrade", request(UpgradeBody::read))
            .with(UpgradeBody.Field.values())
            .polledBy(UpgradeBody.Field.STEP, "status"),
        change("POST /remove", body(this::remove)).with(RemovalField.values()),
        change("POST " + MEMBERS, request(MemberBody::read)).with(MemberBody.Field.values()),
        change("POST " + CERTIFICATES, body(sources.certificateRequests()))
            .with(CertificateField.values())
            .polledBy(CertificateField.ACTION, "list"),
        change("POST /rotate-password", (_, body) -> rotatePassword(body))
            .with(RotationBody.Field.values()),
        change("POST /leave-store", optionalBody(this::leaveEtcd)).with(LeavingField.values()),
        // Read-only, but protected: they reveal weaknesses of the host, or connect to another host.
        inquiry("POST /doctor", (_, _) -> sources.doctor().get()),
        inquiry(
            "POST /check-switchover",
            (_, _) -> ask(new SwitchoverCheckRequest(), ControlApi::json)),
        inquiry("POST /check-source", (_, _) -> ask(new SourceRequest(), ControlApi::plain)),
        inquiry(
            "POST /check-archive", (_, _) -> ask(BackupInspection.ARCHIVE_END, ControlApi::json)),
        inquiry("POST /list-backups", (_, _) -> ask(BackupInspection.LIST, ControlApi::json)),
        inquiry("POST /list-drops", optionalBody(this::listDrops)).with(DropsField.values()));
  }

  private static Handler body(Function<JsonNode, CompletionStage<Answer>> then) {
    return (_, body) -> withJson(body, then);
  }

  private static Handler optionalBody(Function<JsonNode, CompletionStage<Answer>> then) {
    return (_, body) -> withJson(body.isBlank() ? "{}" : body, then);
  }

  private Handler request(Function<JsonNode, RequestBody> reader) {
    return body(json ->
        switch (reader.apply(json)) {
          case RequestBody.Wrong(var why) -> wrong(why);
          case RequestBody.Read(var request) -> ask(request, ControlApi::json);
        });
  }

  private static CompletionStage<Answer> withJson(
      String body, Function<JsonNode, CompletionStage<Answer>> then) {
    return switch (RequestJson.read(body)) {
      case RequestJson.Refused(var why) -> wrong(why);
      case RequestJson.Read(var json) -> then.apply(json);
    };
  }

  private Optional<ControlRoute> route(String method, String path) {
    return Optional.ofNullable(routes.get(method + " " + path));
  }

  /** Whether this class handles the request. All other requests are read-only. */
  public boolean handles(String method, String path) {
    return route(method, path).isPresent();
  }

  /** Whether an operator changes something with this request. */
  public boolean isChange(String method, String path) {
    return route(method, path).filter(ControlRoute::isChange).isPresent();
  }

  /**
   * Whether a call only asks for progress. A terminal repeats it for hours, so it is not logged.
   */
  public boolean isPoll(String method, String path, String body) {
    return RequestJson.read(body) instanceof RequestJson.Read(var json)
        && route(method, path).filter(it -> it.isPoll().test(json)).isPresent();
  }

  /**
   * Executes a request for which {@link #handles} is true, and throws for any other.
   *
   * @param rawQuery the query string, still encoded
   */
  public CompletionStage<Answer> answer(String method, String path, String rawQuery, String body) {
    var route = route(method, path).orElseThrow();
    return route
        .refusal(body)
        .map(ControlApi::wrong)
        .orElseGet(() -> route.handler().answer(Query.parse(rawQuery), body));
  }

  private CompletionStage<Answer> reload() {
    sources.reload().run();
    return now(Answer.text(202, "reload scheduled"));
  }

  private CompletionStage<Answer> restartAgent() {
    return sources.restart().get().thenApply(ControlApi::scheduled);
  }

  private CompletionStage<Answer> rotatePassword(String body) {
    return switch (RotationBody.read(body)) {
      case RotationBody.Wrong(var why) -> wrong(why);
      case RotationBody.Read(var request) ->
          sources
              .rotate()
              .apply(request)
              .thenApply(ControlApi::plain)
              .exceptionally(
                  _ -> Answer.text(503, "the agent is starting or stopping. Try again."));
    };
  }

  private CompletionStage<Answer> testBackup() {
    var member = sources.identity().name().value();
    return ask(BackupInspection.TEST, it -> BackupApi.started(it, member, Optional.empty()));
  }

  private CompletionStage<Answer> restart(JsonNode json) {
    return switch (RestartBody.read(json, Instant.now())) {
      case RestartBody.Wrong(var status, var why) -> now(Answer.text(status, why));
      case RestartBody.Read(RestartSchedule later) ->
          Request.SCHEDULE_RESTART
              .refusal(mode())
              .map(it -> now(Answer.text(500, it)))
              .orElseGet(() -> ask(later, ControlApi::scheduled));
      case RestartBody.Read(var request) -> ask(request, ControlApi::doneOr503);
    };
  }

  private CompletionStage<Answer> cancel(OperatorRequest emptySchedule) {
    return ask(emptySchedule, ControlApi::doneOr404);
  }

  private enum RebuildField implements BodyField {
    FORCE,
    DETAILS,
    DELTA,
    FROM_LEADER
  }

  private CompletionStage<Answer> reinitialize(JsonNode json) {
    return ask(
        new RebuildRequest(
            RebuildField.FORCE.in(json).asBoolean(),
            RebuildField.DETAILS.in(json).asBoolean(),
            RebuildField.DELTA.in(json).booleanValue(),
            RebuildField.FROM_LEADER.in(json).booleanValue()),
        ControlApi::doneOr503);
  }

  private enum LeavingField implements BodyField {
    PROGRESS
  }

  private CompletionStage<Answer> leaveEtcd(JsonNode json) {
    return ask(
        new LeaveEtcdRequest(!LeavingField.PROGRESS.in(json).asBoolean()), ControlApi::plain);
  }

  private CompletionStage<Answer> acceptData(JsonNode json) {
    return switch (AcceptDataBody.read(json)) {
      case RequestBody.Wrong(var why) -> wrong(why);
      case RequestBody.Read(AcceptDataRequest.Check check) -> ask(check, ControlApi::json);
      case RequestBody.Read(var request) -> ask(request, ControlApi::plain);
    };
  }

  private enum RemovalField implements BodyField {
    MEMBER
  }

  private CompletionStage<Answer> remove(JsonNode json) {
    var member = RemovalField.MEMBER.textIn(json).map(NodeId::new);
    return member.isPresent()
        ? ask(new RemovalRequest(member.get()), ControlApi::plain)
        : wrong("the request body must name a member, for example {\"member\": \"db3\"}");
  }

  private CompletionStage<Answer> failsafe(FailsafeEndpoint etcd) {
    return etcd.request().thenApply(this::toLeader);
  }

  /** The response to {@code POST /failsafe}, with the exact texts that Patroni expects. */
  private Answer toLeader(FailsafeAnswer answer) {
    return switch (answer) {
      case ACCEPTED ->
          new Answer(
              200,
              Optional.of(new Answer.Content(Answer.Form.TEXT, "Accepted")),
              sources
                  .views()
                  .get()
                  .flatMap(it -> it.self().received().or(() -> it.self().replayed()))
                  .map(it -> Map.of("lsn", String.valueOf(it.bytes())))
                  .orElse(Map.of()));
      case LEADS -> Answer.text(500, "Running as a leader");
      case OFF -> Answer.text(502, "failsafe mode is not enabled");
    };
  }

  private enum DropsField implements BodyField {
    FROM
  }

  private CompletionStage<Answer> listDrops(JsonNode json) {
    var from = DropsField.FROM.in(json);
    var segment = Optional.ofNullable(from.isMissingNode() || from.isNull() ? null : from.asText());
    return segment.isPresent() && !segment.get().matches("[0-9A-F]{24}")
        ? wrong("from must be the name of a WAL segment")
        : ask(new DropSearchRequest(segment), ControlApi::json);
  }

  /** Changes the dynamic configuration, and responds with all of it. */
  private Handler configure(boolean replaces) {
    return (query, body) ->
        withJson(
            body,
            json ->
                !replaces && json.isEmpty()
                    ? wrong("the request body contains no settings to change")
                    : ask(
                        new SettingsRequest(replaces, json.toString(), query.first("expected")),
                        ControlApi::json));
  }

  /** For a request whose answer is JSON if it succeeds. */
  private static Answer json(OperatorAnswer answer) {
    return answer.result() == OperatorAnswer.Result.DONE
        ? new Answer(200, Optional.of(new Answer.Content(Answer.Form.JSON, answer.text())))
        : plain(answer);
  }

  private static Answer plain(OperatorAnswer answer) {
    return Answer.text(status(answer.result()), answer.text());
  }

  private CompletionStage<Answer> ask(
      OperatorRequest request, Function<OperatorAnswer, Answer> form) {
    return sources
        .operator()
        .apply(request)
        .thenApply(it -> {
          var answer = form.apply(it);
          return it.result() == OperatorAnswer.Result.UNKNOWN
              ? answer.withRefusal(RefusalCode.NO_RESULT_YET.text())
              : it.code().map(answer::withRefusal).orElse(answer);
        })
        .exceptionally(failure -> {
          LOG.warn("no response to request {}", request, failure);
          return Answer.text(
                  503,
                  "the request received no response, so its outcome is unknown. Check the logs of"
                      + " the agents.")
              .withRefusal(RefusalCode.NO_RESULT_YET.text());
        });
  }

  private CompletionStage<Answer> order(Kind kind, JsonNode json) {
    return switch (SwitchoverBody.read(kind, json, sources.views().get(), Instant.now())) {
      case SwitchoverBody.Wrong(var status, var why) -> now(Answer.text(status, why));
      case SwitchoverBody.Later(var schedule) -> ask(schedule, ControlApi::scheduled);
      case SwitchoverBody.Now(var request) -> {
        if (request.kind() != kind) {
          LOG.warn("the failover request names a leader, so it is performed as a switchover");
        }
        yield ask(request, this::withProgress);
      }
    };
  }

  /**
   * A slow switchover is answered before its end: if the request timed out instead, patronictl
   * would order another one through etcd.
   */
  private Answer withProgress(OperatorAnswer answer) {
    var progress =
        sources.views().get().stream()
            .filter(_ -> answer.result() == OperatorAnswer.Result.UNKNOWN)
            .flatMap(view ->
                view.allMembers().stream().flatMap(it -> view.statusIfReachable(it).stream()))
            .flatMap(it -> it.conditions().orElse(List.of()).stream())
            .filter(SwitchoverNote::matches)
            .map(Condition::text)
            .findFirst();
    return plain(answer.withNote(progress));
  }

  private Mode mode() {
    return sources.views().get().map(NodeView::mode).orElse(Mode.RUNNING);
  }

  /** Responds with 202 if the request was scheduled. */
  private static Answer scheduled(OperatorAnswer answer) {
    var done = answer.result() == OperatorAnswer.Result.DONE;
    return Answer.text(done ? 202 : status(answer.result()), answer.text());
  }

  private static Answer doneOr404(OperatorAnswer answer) {
    var none = answer.result() == OperatorAnswer.Result.NOT_POSSIBLE;
    return Answer.text(none ? 404 : status(answer.result()), answer.text());
  }

  /** Responds with 503 to any refused restart or reinitialization, as Patroni does. */
  private static Answer doneOr503(OperatorAnswer answer) {
    return Answer.text(answer.result() == OperatorAnswer.Result.DONE ? 200 : 503, answer.text());
  }

  private static int status(OperatorAnswer.Result result) {
    return switch (result) {
      case DONE -> 200;
      case WRONG -> 400;
      case NOT_POSSIBLE -> 412;
      case BUSY -> 409;
      case FAILED, UNKNOWN -> 503;
    };
  }

  private static CompletionStage<Answer> wrong(String why) {
    return now(Answer.text(400, why));
  }

  private static CompletionStage<Answer> now(Answer answer) {
    return CompletableFuture.completedFuture(answer);
  }
}
