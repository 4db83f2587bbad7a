package dev.matriarch.http.control;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.actors.etcd.FailsafeEndpoint;
import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Query;
import dev.matriarch.protocol.etcd.state.FailsafeAnswer;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.operator.OperatorAnswer;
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
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.operator.request.SwitchoverSchedule;
import dev.matriarch.protocol.status.NodeView;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the change requests of the REST API, compatibly with Patroni. */
public record ControlApi(AgentAccess sources) {
  private static final Logger LOG = LoggerFactory.getLogger(ControlApi.class);

  private static final String SWITCHOVER = "/switchover";
  private static final String FAILOVER = "/failover";
  static final String CONFIG = "/config";
  private static final String RESTART = "/restart";
  private static final String RESTART_AGENT = "/restart-agent";
  private static final String REINITIALIZE = "/reinitialize";
  private static final String BACKUP = "/backup";
  private static final String LIST_BACKUPS = "/list-backups";
  private static final String LIST_DROPS = "/list-drops";
  private static final String TEST_BACKUP = "/test-backup";
  private static final String ACCEPT_DATA = "/accept-data";
  private static final String RESTORE = "/restore";
  private static final String DUMP = "/dump";
  private static final String UPGRADE = "/upgrade";
  private static final String REMOVE = "/remove";
  private static final String ROTATE_PASSWORD = "/rotate-password";
  public static final String MEMBERS = "/members";
  public static final String CERTIFICATES = "/certificates";
  private static final String DOCTOR = "/doctor";
  private static final String RELOAD = "/reload";
  public static final String FAILSAFE = "/failsafe";
  private static final String CHECK_SOURCE = "/check-source";
  private static final String LEAVE_ETCD = "/leave-store";

  /** Whether this class handles the request. All other requests are read-only. */
  public boolean handles(String method, String path) {
    return switch (path) {
      case ACCEPT_DATA, RESTORE, DUMP, UPGRADE -> method.equals("POST");
      case SWITCHOVER, RESTART -> method.equals("POST") || method.equals("DELETE");
      case FAILOVER, REINITIALIZE, RELOAD, REMOVE, RESTART_AGENT, LEAVE_ETCD ->
          method.equals("POST");
      // Read-only, but protected: they reveal weaknesses of the host, or connect to another host.
      case DOCTOR, CHECK_SOURCE, LIST_BACKUPS, LIST_DROPS -> method.equals("POST");
      case BACKUP, TEST_BACKUP, MEMBERS, CERTIFICATES, ROTATE_PASSWORD -> method.equals("POST");
      case FAILSAFE -> method.equals("POST") && sources.store().isPresent();
      case CONFIG -> method.equals("PATCH") || method.equals("PUT");
      default -> false;
    };
  }

  /** Whether an operator changes something with this request. */
  public boolean isChange(String method, String path) {
    return handles(method, path)
        && !Set.of(DOCTOR, CHECK_SOURCE, LIST_BACKUPS, LIST_DROPS, FAILSAFE).contains(path);
  }

  /**
   * Whether a call only asks for progress. A terminal repeats it for hours, so it is not logged.
   */
  public boolean isPoll(String path, String body) {
    if (path.equals(CERTIFICATES)) {
      return RequestJson.read(body) instanceof RequestJson.Read(var json)
          && json.path("action").asText().equals("list");
    }
    return Set.of(RESTORE, DUMP, UPGRADE).contains(path)
        && RequestJson.read(body) instanceof RequestJson.Read(var json)
        && json.path("step").asText().equals("status");
  }

  /**
   * Executes a request for which {@link #handles} is true.
   *
   * @param rawQuery the query string, still encoded
   */
  public CompletionStage<Answer> answer(String method, String path, String rawQuery, String body) {
    if (method.equals("DELETE")) {
      return ask(
          path.equals(RESTART)
              ? new RestartSchedule(Optional.empty())
              : new SwitchoverSchedule(Optional.empty()),
          ControlApi::doneOr404);
    }
    if (path.equals(RELOAD)) {
      sources.reload().run();
      return now(Answer.text(202, "reload scheduled"));
    }
    if (path.equals(ROTATE_PASSWORD)) {
      return switch (RotationBody.read(body)) {
        case RotationBody.Wrong(var why) -> now(Answer.text(400, why));
        case RotationBody.Read(var request) ->
            sources
                .rotate()
                .apply(request)
                .thenApply(it -> Answer.text(status(it.result()), it.text()))
                .exceptionally(
                    _ -> Answer.text(503, "the agent is starting or stopping. Try again."));
      };
    }
    if (path.equals(DOCTOR)) {
      return sources.doctor().get();
    }
    if (path.equals(LIST_BACKUPS)) {
      return ask(BackupInspection.LIST, ControlApi::json);
    }
    if (path.equals(TEST_BACKUP)) {
      return ask(
          BackupInspection.TEST,
          it -> BackupApi.started(it, sources.identity().name().value(), Optional.empty()));
    }
    if (path.equals(CHECK_SOURCE)) {
      return ask(new SourceRequest(), it -> Answer.text(status(it.result()), it.text()));
    }
    if (path.equals(RESTART_AGENT)) {
      return sources.restart().get().thenApply(ControlApi::scheduled);
    }
    var optional = Set.of(RESTART, REINITIALIZE, LEAVE_ETCD, BACKUP, LIST_DROPS).contains(path);
    return switch (RequestJson.read(optional && body.isBlank() ? "{}" : body)) {
      case RequestJson.Refused(var why) -> now(Answer.text(400, why));
      case RequestJson.Read(var json) -> answer(method, path, Query.parse(rawQuery), json);
    };
  }

  private CompletionStage<Answer> answer(String method, String path, Query query, JsonNode json) {
    return switch (path) {
      case FAILSAFE ->
          sources
              .store()
              .map(FailsafeEndpoint::request)
              .map(it -> it.thenApply(this::toLeader))
              .orElseThrow();
      case CERTIFICATES -> sources.certificateRequests().apply(json);
      case BACKUP -> BackupApi.answer(json, sources, this::ask);
      case LIST_DROPS -> listDrops(json.path("from"));
      case CONFIG -> configure(method.equals("PUT"), json, query);
      case RESTART ->
          switch (RestartBody.read(json, Instant.now())) {
            case RestartBody.Wrong(var status, var why) -> now(Answer.text(status, why));
            case RestartBody.Read(RestartSchedule later) ->
                isPaused()
                    ? now(Answer.text(500, "Can't schedule restart in the paused state"))
                    : ask(later, ControlApi::scheduled);
            case RestartBody.Read(var request) -> ask(request, ControlApi::doneOr503);
          };
      case REINITIALIZE ->
          ask(
              new RebuildRequest(
                  json.path("force").asBoolean(),
                  json.path("details").asBoolean(),
                  json.path("delta").booleanValue(),
                  json.path("from_leader").booleanValue()),
              ControlApi::doneOr503);
      case LEAVE_ETCD ->
          ask(
              new LeaveEtcdRequest(!json.path("progress").asBoolean()),
              it -> Answer.text(status(it.result()), it.text()));
      case ACCEPT_DATA ->
          switch (AcceptDataBody.read(json)) {
            case AcceptDataBody.Wrong(var why) -> now(Answer.text(400, why));
            case AcceptDataBody.Read(AcceptDataRequest.Check check) -> ask(check, ControlApi::json);
            case AcceptDataBody.Read(var request) ->
                ask(request, it -> Answer.text(status(it.result()), it.text()));
          };
      case RESTORE ->
          switch (RestoreBody.read(json)) {
            case RestoreBody.Wrong(var why) -> now(Answer.text(400, why));
            case RestoreBody.Read(var request) -> ask(request, ControlApi::json);
          };
      case DUMP ->
          switch (DumpBody.read(json)) {
            case DumpBody.Wrong(var why) -> now(Answer.text(400, why));
            case DumpBody.Read(var request) -> ask(request, ControlApi::json);
          };
      case UPGRADE ->
          switch (UpgradeBody.read(json)) {
            case UpgradeBody.Wrong(var why) -> now(Answer.text(400, why));
            case UpgradeBody.Read(var request) -> ask(request, ControlApi::json);
          };
      case MEMBERS ->
          switch (MemberBody.read(json)) {
            case MemberBody.Wrong(var why) -> now(Answer.text(400, why));
            case MemberBody.Read(var request) -> ask(request, ControlApi::json);
          };
      case REMOVE ->
          member(json, "member")
              .map(it ->
                  ask(
                      new RemovalRequest(it),
                      answer -> Answer.text(status(answer.result()), answer.text())))
              .orElseGet(() ->
                  now(
                      Answer.text(
                          400,
                          "the request body must name a member, for example {\"member\":"
                              + " \"db3\"}")));
      default -> order(path.equals(SWITCHOVER) ? Kind.SWITCHOVER : Kind.FAILOVER, json);
    };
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

  /** Changes the dynamic configuration, and responds with all of it. */
  private CompletionStage<Answer> listDrops(JsonNode from) {
    var segment = Optional.ofNullable(from.isMissingNode() || from.isNull() ? null : from.asText());
    return segment.isPresent() && !segment.get().matches("[0-9A-F]{24}")
        ? now(Answer.text(400, "from must be the name of a WAL segment"))
        : ask(new DropSearchRequest(segment), ControlApi::json);
  }

  private CompletionStage<Answer> configure(boolean replaces, JsonNode json, Query query) {
    if (!replaces && json.isEmpty()) {
      return now(Answer.text(400, "the request body contains no settings to change"));
    }
    return ask(
        new SettingsRequest(replaces, json.toString(), query.first("expected")), ControlApi::json);
  }

  /** For a request whose answer is JSON if it succeeds. */
  private static Answer json(OperatorAnswer answer) {
    return answer.result() == OperatorAnswer.Result.DONE
        ? new Answer(200, Optional.of(new Answer.Content(Answer.Form.JSON, answer.text())))
        : Answer.text(status(answer.result()), answer.text());
  }

  private CompletionStage<Answer> ask(
      OperatorRequest request, Function<OperatorAnswer, Answer> form) {
    return sources
        .operator()
        .apply(request)
        .thenApply(it -> {
          var answer = form.apply(it);
          return it.code().map(answer::withRefusal).orElse(answer);
        })
        .exceptionally(failure -> {
          LOG.warn("no response to request {}", request, failure);
          return Answer.text(
              503,
              "the request received no response, so its outcome is unknown. Check the logs of the"
                  + " agents.");
        });
  }

  private CompletionStage<Answer> order(Kind kind, JsonNode json) {
    var leader = member(json, "leader");
    var candidate = member(json, "candidate").or(() -> member(json, "member"));
    var scheduled = text(json, "scheduled_at");
    if (kind == Kind.FAILOVER && candidate.isEmpty()) {
      return now(Answer.text(400, "Failover could be performed only to a specific candidate"));
    }
    if (kind == Kind.SWITCHOVER && leader.isEmpty()) {
      return now(Answer.text(400, "Switchover could be performed only from a specific leader"));
    }
    if (scheduled.isPresent() && kind == Kind.FAILOVER) {
      return now(Answer.text(400, "Failover can't be scheduled"));
    }
    var noFetch = json.path("no_fetch");
    if (!noFetch.isMissingNode() && !noFetch.isBoolean()) {
      return now(Answer.text(400, "no_fetch must be true or false"));
    }
    var at = ScheduledTime.parse(scheduled.orElse("now"), Instant.now());
    if (at instanceof ScheduledTime.Invalid(var lacksZone, var why)) {
      return now(Answer.text(lacksZone ? 400 : 422, why));
    }
    if (candidate.isEmpty() && isPaused()) {
      return now(
          Answer.text(
              400, "Switchover is possible only to a specific candidate in a paused state"));
    }
    if (leader.isPresent() && leader.equals(candidate)) {
      return now(Answer.text(400, "Switchover target and source are the same"));
    }
    if (at instanceof ScheduledTime.Later(var text)) {
      var planned = new ScheduledSwitchover(text, leader.orElseThrow(), candidate);
      return ask(new SwitchoverSchedule(Optional.of(planned)), ControlApi::scheduled);
    }
    var switched = leader.isPresent() ? Kind.SWITCHOVER : Kind.FAILOVER;
    if (switched != kind) {
      LOG.warn("the failover request names a leader, so it is performed as a switchover");
    }
    return ask(
        new SwitchoverRequest(switched, leader, candidate, noFetch.asBoolean()),
        it -> Answer.text(status(it.result()), it.text()));
  }

  private boolean isPaused() {
    return sources.views().get().filter(NodeView::pause).isPresent();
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

  private static CompletionStage<Answer> now(Answer answer) {
    return CompletableFuture.completedFuture(answer);
  }
}
