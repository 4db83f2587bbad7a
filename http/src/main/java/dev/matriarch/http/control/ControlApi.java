package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.config.dynamic.RequestJson;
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
import dev.matriarch.protocol.operator.SitePolicy;
import dev.matriarch.protocol.operator.request.AcceptDataRequest;
import dev.matriarch.protocol.operator.request.BackupInspection;
import dev.matriarch.protocol.operator.request.DropSearchRequest;
import dev.matriarch.protocol.operator.request.LeaveEtcdRequest;
import dev.matriarch.protocol.operator.request.OperatorRequest;
import dev.matriarch.protocol.operator.request.RebuildRequest;
import dev.matriarch.protocol.operator.request.RemovalRequest;
import dev.matriarch.protocol.operator.request.RestartSchedule;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.ScheduledTime;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.operator.request.SourceRequest;
import dev.matriarch.protocol.operator.request.SwitchoverCheckRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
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

  private interface Handler {
    CompletionStage<Answer> answer(Query query, String body);
  }

  /**
   * @param name the method and the path
   * @param isPoll recognizes a body that only asks for progress
   * @param knows recognizes the name of a field that the body may have
   */
  private record Route(
      String name,
      boolean isChange,
      Handler handler,
      Predicate<JsonNode> isPoll,
      Predicate<String> knows) {
    Route polledBy(String key, String value) {
      return new Route(name, isChange, handler, it -> it.path(key).asText().equals(value), knows);
    }

    Route with(String... fields) {
      return new Route(name, isChange, handler, isPoll, knows.or(Set.of(fields)::contains));
    }

    Route withAnyField() {
      return new Route(name, isChange, handler, isPoll, _ -> true);
    }

    /** A field that is ignored would make the request do something else than was asked for. */
    Optional<String> refusal(String body) {
      return RequestJson.read(body) instanceof RequestJson.Read(var json)
          ? json.propertyStream()
              .map(Map.Entry::getKey)
              .filter(knows.negate())
              .findFirst()
              .map(it -> "%s does not accept the field '%s'".formatted(name, it))
          : Optional.empty();
    }
  }

  private final AgentAccess sources;
  private final Map<String, Route> routes;

  public ControlApi(AgentAccess sources) {
    this.sources = sources;
    routes =
        Stream.concat(routes(), sources.store().stream().flatMap(this::peerRoutes))
            .collect(Collectors.toUnmodifiableMap(Route::name, it -> it));
  }

  /** The calls between the members of a cluster that uses etcd. */
  private Stream<Route> peerRoutes(FailsafeEndpoint etcd) {
    return Stream.of(
        // Its fields are not used, and a refusal would stop the leader's primary.
        inquiry("POST " + FAILSAFE, body(_ -> failsafe(etcd))).withAnyField(),
        // Patroni announces a promotion, which the watch on etcd has already reported.
        inquiry("POST /wakeup", (_, _) -> now(Answer.text(200, "OK"))));
  }

  private Stream<Route> routes() {
    String[] ofOrder = {"leader", "candidate", "member", "site", "scheduled_at", "no_fetch"};
    return Stream.of(
        change("POST /switchover", body(it -> order(Kind.SWITCHOVER, it))).with(ofOrder),
        change("DELETE /switchover", (_, _) -> cancel(new SwitchoverSchedule(Optional.empty()))),
        change("POST /failover", body(it -> order(Kind.FAILOVER, it))).with(ofOrder),
        change("PATCH " + CONFIG, configure(false)).withAnyField(),
        change("PUT " + CONFIG, configure(true)).withAnyField(),
        change("POST /restart", optionalBody(this::restart))
            .with("schedule", "role", "postgres_version", "timeout", "restart_pending"),
        change("DELETE /restart", (_, _) -> cancel(new RestartSchedule(Optional.empty()))),
        change("POST /restart-agent", (_, _) -> restartAgent()),
        change("POST /reinitialize", optionalBody(this::reinitialize))
            .with("force", "details", "delta", "from_leader"),
        change("POST /reload", (_, _) -> reload()),
        change("POST /backup", optionalBody(it -> BackupApi.answer(it, sources, this::ask)))
            .with("type", "repo", "if_leader", "stanza_upgrade", "abandon_backups"),
        change("POST /test-backup", (_, _) -> testBackup()),
        change("POST /accept-data", body(this::acceptData))
            .with(
                "step", "directory", "ignore_unreachable", "major", "fingerprint", "id", "others"),
        change("POST /restore", request(RestoreBody::read))
            .with(
                "step",
                "to",
                "confirm",
                "ignore_unreachable",
                "stop_at_hole",
                "allow_damaged",
                "directory",
                "directories")
            .polledBy("step", "status"),
        change("POST /dump", request(DumpBody::read))
            .with("step", "to", "stop_at_hole", "allow_damaged", "database", "tables")
            .polledBy("step", "status"),
        change("POST /upgrade", request(UpgradeBody::read))
            .with(
                "step", "to", "keep", "confirm", "lose_logical", "max_outage", "id", "directories")
            .polledBy("step", "status"),
        change("POST /remove", body(this::remove)).with("member"),
        change("POST " + MEMBERS, request(MemberBody::read))
            .with("action", "member", "address", "dry_run"),
        change("POST " + CERTIFICATES, body(sources.certificateRequests()))
            .with("action", "member", "operator", "certificates")
            .polledBy("action", "list"),
        change("POST /rotate-password", (_, body) -> rotatePassword(body))
            .with("accounts", "password"),
        change("POST /leave-store", optionalBody(this::leaveEtcd)).with("progress"),
        // Read-only, but protected: they reveal weaknesses of the host, or connect to another host.
        inquiry("POST /doctor", (_, _) -> sources.doctor().get()),
        inquiry(
            "POST /check-switchover",
            (_, _) -> ask(new SwitchoverCheckRequest(), ControlApi::json)),
        inquiry("POST /check-source", (_, _) -> ask(new SourceRequest(), ControlApi::plain)),
        inquiry(
            "POST /check-archive", (_, _) -> ask(BackupInspection.ARCHIVE_END, ControlApi::json)),
        inquiry("POST /list-backups", (_, _) -> ask(BackupInspection.LIST, ControlApi::json)),
        inquiry("POST /list-drops", optionalBody(it -> listDrops(it.path("from")))).with("from"));
  }

  private static Route change(String name, Handler handler) {
    return new Route(name, true, handler, _ -> false, "reason"::equals);
  }

  private static Route inquiry(String name, Handler handler) {
    return new Route(name, false, handler, _ -> false, "reason"::equals);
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

  private Optional<Route> route(String method, String path) {
    return Optional.ofNullable(routes.get(method + " " + path));
  }

  /** Whether this class handles the request. All other requests are read-only. */
  public boolean handles(String method, String path) {
    return route(method, path).isPresent();
  }

  /** Whether an operator changes something with this request. */
  public boolean isChange(String method, String path) {
    return route(method, path).filter(Route::isChange).isPresent();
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

  private CompletionStage<Answer> reinitialize(JsonNode json) {
    return ask(
        new RebuildRequest(
            json.path("force").asBoolean(),
            json.path("details").asBoolean(),
            json.path("delta").booleanValue(),
            json.path("from_leader").booleanValue()),
        ControlApi::doneOr503);
  }

  private CompletionStage<Answer> leaveEtcd(JsonNode json) {
    return ask(new LeaveEtcdRequest(!json.path("progress").asBoolean()), ControlApi::plain);
  }

  private CompletionStage<Answer> acceptData(JsonNode json) {
    return switch (AcceptDataBody.read(json)) {
      case RequestBody.Wrong(var why) -> wrong(why);
      case RequestBody.Read(AcceptDataRequest.Check check) -> ask(check, ControlApi::json);
      case RequestBody.Read(var request) -> ask(request, ControlApi::plain);
    };
  }

  private CompletionStage<Answer> remove(JsonNode json) {
    var member = member(json, "member");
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

  private CompletionStage<Answer> listDrops(JsonNode from) {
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
    var leader = member(json, "leader");
    var candidate = member(json, "candidate").or(() -> member(json, "member"));
    var scheduled = text(json, "scheduled_at");
    if (kind == Kind.FAILOVER && candidate.isEmpty()) {
      return wrong("Failover could be performed only to a specific candidate");
    }
    if (kind == Kind.SWITCHOVER && leader.isEmpty()) {
      return wrong("Switchover could be performed only from a specific leader");
    }
    if (scheduled.isPresent() && kind == Kind.FAILOVER) {
      return wrong("Failover can't be scheduled");
    }
    var noFetch = json.path("no_fetch");
    if (!noFetch.isMissingNode() && !noFetch.isBoolean()) {
      return wrong("no_fetch must be true or false");
    }
    var at = ScheduledTime.parse(scheduled.orElse("now"), Instant.now());
    if (at instanceof ScheduledTime.Invalid(var lacksZone, var why)) {
      return now(Answer.text(lacksZone ? 400 : 422, why));
    }
    var refusal = Request.SWITCHOVER_TO_ANY.refusal(mode());
    if (candidate.isEmpty() && refusal.isPresent()) {
      return wrong(refusal.get());
    }
    if (leader.isPresent() && leader.equals(candidate)) {
      return wrong("Switchover target and source are the same");
    }
    var site = text(json, "site");
    var named = sources.views().get().flatMap(view -> candidate.flatMap(view::statusIfReachable));
    if (site.isPresent() && named.filter(it -> !it.tags().site().equals(site)).isPresent()) {
      return wrong("%s is not on site %s".formatted(candidate.orElseThrow(), site.get()));
    }
    var chosenOn = site.filter(_ -> candidate.isEmpty());
    var leading = sources.views().get().flatMap(it -> it.leader().flatMap(it::statusIfReachable));
    if (chosenOn.isPresent() && leading.filter(SitePolicy::ignoresRequestedSite).isPresent()) {
      return wrong("the leader's version cannot choose a site. Name a candidate on that site.");
    }
    if (at instanceof ScheduledTime.Later(var text)) {
      if (chosenOn.isPresent()) {
        return wrong("a switchover to a site cannot be scheduled. Name a candidate on that site.");
      }
      var planned = new ScheduledSwitchover(text, leader.orElseThrow(), candidate);
      return ask(new SwitchoverSchedule(Optional.of(planned)), ControlApi::scheduled);
    }
    var switched = leader.isPresent() ? Kind.SWITCHOVER : Kind.FAILOVER;
    if (switched != kind) {
      LOG.warn("the failover request names a leader, so it is performed as a switchover");
    }
    return ask(
        new SwitchoverRequest(switched, leader, candidate, noFetch.asBoolean(), chosenOn),
        this::withProgress);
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

  private static Optional<NodeId> member(JsonNode json, String key) {
    return text(json, key).map(NodeId::new);
  }

  private static Optional<String> text(JsonNode json, String key) {
    return Optional.of(json.path(key).asText("")).filter(it -> !it.isBlank());
  }

  private static CompletionStage<Answer> wrong(String why) {
    return now(Answer.text(400, why));
  }

  private static CompletionStage<Answer> now(Answer answer) {
    return CompletableFuture.completedFuture(answer);
  }
}
