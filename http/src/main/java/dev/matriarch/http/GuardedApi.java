package dev.matriarch.http;

import dev.matriarch.config.dynamic.RequestJson;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.source.Secrets;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.http.AccessControl.Admission;
import dev.matriarch.http.control.AuditEntry;
import dev.matriarch.http.control.ConfigEdit;
import dev.matriarch.http.control.ControlApi;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.http.page.PageOrigins;
import dev.matriarch.http.status.EventLogJson;
import dev.matriarch.http.status.StatusApi;
import dev.matriarch.protocol.operator.RefusalCode;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Decides what a client may do and see, and records its requests in the audit log and as events.
 */
final class GuardedApi {
  private static final Set<String> READING = Set.of("GET", "HEAD", "OPTIONS");
  private static final Set<String> NEVER_ANONYMOUS =
      Set.of(ControlApi.MEMBERS, ControlApi.CERTIFICATES);
  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(5);

  /** Limits the request bodies that are read at once, because the agent's heap is small. */
  private static final int BODIES_MAX = 32;

  private final ClassicActorSystemProvider system;
  private final AgentAccess sources;
  private final StatusApi status;
  private final ControlApi control;
  private final PageOrigins origins;
  private final Semaphore bodies = new Semaphore(BODIES_MAX);

  private record Call(HttpRequest request, Caller caller, RestPort port, Instant at) {
    String method() {
      return request.method().name();
    }

    String path() {
      return request.getUri().path();
    }

    String query() {
      return request.getUri().rawQueryString().orElse("");
    }

    Optional<String> header(String name) {
      return request.getHeader(name).map(HttpHeader::value);
    }

    AuditEntry entry(Admission admission, String subject, String body) {
      return new AuditEntry(
          method() + " " + path().replace(" ", "%20"),
          admission.who(),
          caller.address().getHostAddress(),
          subject,
          AuditEntry.reason(path(), query(), body));
    }

    boolean hasCredentials() {
      return header("Authorization").isPresent() || caller.chain().isPresent();
    }
  }

  GuardedApi(ClassicActorSystemProvider system, AgentAccess sources, PageOrigins origins) {
    this.system = system;
    this.sources = sources;
    this.origins = origins;
    status = new StatusApi(sources);
    control = new ControlApi(sources);
  }

  CompletionStage<Answer> answer(HttpRequest request, Caller caller, RestPort port) {
    var call = new Call(request, caller, port, Instant.now());
    if (control.handles(call.method(), call.path())) {
      return admit(call).thenCompose(it -> change(call, it));
    }
    request.discardEntityBytes(system);
    if (call.method().equals("GET") && call.path().equals(EventLogJson.PATH)) {
      return admit(call).thenApply(it -> eventLog(call, it));
    }
    if (!READING.contains(call.method())) {
      return status
          .answer(call.method(), call.path(), call.query())
          .thenCompose(it -> refuse(call, Admission.ANONYMOUS, it));
    }
    return status
        .answer(call.method(), call.path(), call.query())
        .thenCompose(it -> disclose(call, it));
  }

  CompletionStage<Answer> answer(PlainCheck check, RestPort port) {
    return status
        .answer(check.method(), check.path(), check.query())
        .thenApply(it -> withoutSecrets(port, it));
  }

  private Answer eventLog(Call call, Admission admission) {
    admission
        .refusal()
        .filter(_ -> call.hasCredentials())
        .ifPresent(call.entry(admission, "the hidden values", "")::log);
    return EventLogJson.answer(sources, call.query(), admission.refusal().isEmpty());
  }

  /** A login is checked only if it would change the response. */
  private CompletionStage<Answer> disclose(Call call, Answer whole) {
    var isConfig = call.method().equals("GET") && StatusApi.isConfig(call.path());
    if (isConfig && call.port().requiresTls()) {
      return admit(call)
          .thenCompose(it ->
              it.refusal()
                  .map(refusal -> refuse(call, it, refusal))
                  .orElseGet(() ->
                      CompletableFuture.completedFuture(
                          it.isLogin() ? whole : withoutSecrets(call.port(), whole))));
    }
    var shown = withoutSecrets(call.port(), whole);
    if (shown.equals(whole) || !call.hasCredentials()) {
      return CompletableFuture.completedFuture(shown);
    }
    return admit(call)
        .thenApply(it -> {
          it.refusal().ifPresent(call.entry(it, "the hidden values", "")::log);
          return it.isLogin() ? whole : shown;
        });
  }

  private static Answer withoutSecrets(RestPort port, Answer answer) {
    var content =
        answer
            .content()
            .map(it ->
                new Answer.Content(
                    it.form(),
                    switch (it.form()) {
                      case JSON -> Secrets.hiddenInJson(it.text(), port.requiresTls(), Json::write);
                      case TEXT, PLAIN -> Secrets.hidden(it.text());
                      case METRICS -> it.text(); // hidden label by label, before the quoting
                    }));
    return new Answer(answer.status(), content, answer.headers());
  }

  private CompletionStage<Admission> admit(Call call) {
    var foreign =
        origins.refused(call.request(), call.port().settings().authentication().isPresent());
    // A browser presents its certificate for any page, and one from plain HTTP could be forged.
    if (call.caller().chain().isPresent()
        && call.header("Origin").filter(it -> it.startsWith("http:")).isPresent()) {
      foreign =
          Optional.of(
              "a client certificate is not accepted from a page without TLS. Open /ui with"
                  + " https://.");
    }
    if (foreign.isPresent()) {
      return CompletableFuture.completedFuture(Admission.ANONYMOUS.forbidden(foreign.get()));
    }
    var gate =
        new AccessControl(
            call.port(),
            () ->
                members()
                    .map(it -> URI.create(it.apiUrl()).getRawAuthority().replaceFirst(":\\d+$", ""))
                    .toList());
    var login = call.header("Authorization");
    return (call.path().equals(ControlApi.FAILSAFE)
            ? gate.admitLeader(call.caller(), login)
            : gate.admit(call.caller(), login))
        .thenApply(it ->
            it.equals(Admission.ANONYMOUS) && NEVER_ANONYMOUS.contains(call.path())
                ? it.forbidden(
                    "changing the %s requires a login or a client certificate. Set restapi.authentication on all members, and run `matriarch reload`."
                        .formatted(call.path().substring(1)))
                : it);
  }

  private Stream<MemberStatus> members() {
    return sources.views().get().stream().flatMap(it -> it.members().values().stream());
  }

  private CompletionStage<Answer> change(Call call, Admission admission) {
    if (admission.refusal().isPresent() || !bodies.tryAcquire()) {
      call.request().discardEntityBytes(system);
      return refuse(
          call,
          admission,
          admission
              .refusal()
              .orElse(
                  Answer.text(503, "too many concurrent requests. Try again later.")
                      .withRefusal(RefusalCode.TRY_AGAIN.text())));
    }
    return call.request()
        .entity()
        .toStrict(BODY_TIMEOUT.toMillis(), Limits.REQUEST_BYTES, system)
        .whenComplete((_, _) -> bodies.release())
        .handle((body, failure) ->
            failure == null
                ? execute(call, admission, body.getData().utf8String())
                : refuse(
                    call,
                    admission,
                    Answer.text(
                        400,
                        "the request body exceeds the limit of %d kB, or did not arrive within %d s"
                            .formatted(Limits.REQUEST_BYTES / 1024, BODY_TIMEOUT.toSeconds()))))
        .thenCompose(answer -> answer)
        .thenApply(it -> admission.isLogin() ? it : withoutSecrets(call.port(), it));
  }

  private CompletionStage<Answer> execute(Call call, Admission admission, String body) {
    if (call.path().equals(ControlApi.CONFIG)
        && RequestJson.read(body) instanceof RequestJson.Read(var json)) {
      var current =
          sources
              .views()
              .get()
              .flatMap(NodeView::record)
              .map(it -> ScheduledSwitchover.settings(it.config()))
              .orElse(Map.of());
      var edit = new ConfigEdit(current, call.method().equals("PUT"), json);
      var mistakes = new ArrayList<>(edit.mistakes());
      if (edit.turnsOnTls()) {
        lockout(call, admission)
            .map("security.restapi_tls cannot be turned on: "::concat)
            .ifPresent(mistakes::add);
      }
      return audited(
          call,
          call.entry(admission, edit.changes(), body),
          mistakes.isEmpty()
              ? control.answer(call.method(), call.path(), edit.query(call.query()), edit.body())
              : CompletableFuture.completedFuture(
                  Answer.text(400, SettingsChange.Invalid.of(mistakes).why())));
    }
    var answer = control.answer(call.method(), call.path(), call.query(), body);
    return control.isPoll(call.method(), call.path(), body)
        ? answer
        : audited(call, call.entry(admission, AuditEntry.subject(body), body), answer);
  }

  /** The request that requires TLS must itself prove that the operator can comply. */
  private Optional<String> lockout(Call call, Admission admission) {
    if (call.port().cluster().isEmpty()
        && members().anyMatch(it -> !it.apiUrl().startsWith("https:"))) {
      return Optional.of(
          "the members have no certificates. Set cluster.tls, and run `matriarch apply-tls`.");
    }
    if (!admission.isLogin()) {
      return Optional.of(
          "the REST API has no login. Set restapi.authentication on all members, and run `matriarch"
              + " reload`.");
    }
    return Optional.of(
            "this request did not use TLS, so its client would be locked out. Run `matriarch"
                + " edit-config` on a member, or use https://.")
        .filter(_ -> call.caller().tls().isEmpty());
  }

  private CompletionStage<Answer> refuse(Call call, Admission admission, Answer answer) {
    record(call, call.entry(admission, "", ""), answer, true);
    return CompletableFuture.completedFuture(answer);
  }

  private CompletionStage<Answer> audited(
      Call call, AuditEntry entry, CompletionStage<Answer> answer) {
    return answer.whenComplete((result, failure) -> {
      var response = failure == null ? result : Answer.text(500, failure.toString());
      record(call, entry, response, response.status() / 100 == 4);
    });
  }

  private void record(Call call, AuditEntry entry, Answer response, boolean isRefused) {
    entry.log(response);
    if (control.isChange(call.method(), call.path())) {
      sources
          .events()
          .record(entry.event(call.at(), sources.identity().name(), response.status(), isRefused));
    }
  }
}
