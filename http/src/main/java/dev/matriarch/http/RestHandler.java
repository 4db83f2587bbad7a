package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.http.control.AuditEntry;
import dev.matriarch.http.control.ControlApi;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.page.PageApi;
import dev.matriarch.http.page.PageOrigins;
import dev.matriarch.http.status.StatusApi;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.ProductVersion;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.Server;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates between Pekko HTTP and the API's own request and response types. */
final class RestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(RestHandler.class);

  /**
   * Headers that Pekko HTTP sets itself. As extra headers they would be dropped or cause errors.
   */
  private static final Set<String> RESERVED =
      Set.of("connection", "content-length", "content-type", "date", "server", "transfer-encoding");

  private static final ContentType HTML = MediaTypes.TEXT_HTML.toContentTypeWithMissingCharset();
  private static final ContentType PLAIN = MediaTypes.TEXT_PLAIN.toContentTypeWithMissingCharset();

  private static final Duration BODY_TIMEOUT = Duration.ofSeconds(5);

  /** Limits the request bodies that are read at once, because the agent's heap is small. */
  private static final int BODIES_MAX = 32;

  private final ClassicActorSystemProvider system;
  private final StatusApi api;
  private final ControlApi orders;
  private final PageApi page;
  private final PageOrigins origins;
  private final AgentAccess sources;
  private final String libraryVersion;
  private final Supplier<RestPort> port;
  private final Semaphore bodies = new Semaphore(BODIES_MAX);
  private volatile InForce newest;

  /** The current settings and the values derived from them. */
  private record InForce(RestApiSettings settings, AccessControl gate, List<HttpHeader> headers) {}

  RestHandler(ClassicActorSystemProvider system, Supplier<RestPort> port, AgentAccess sources) {
    this.system = system;
    this.port = port;
    this.sources = sources;
    api = new StatusApi(sources);
    orders = new ControlApi(sources);
    origins = new PageOrigins(sources.views());
    page = new PageApi(sources, origins);
    libraryVersion = system.classicSystem().settings().config().getString("pekko.http.version");
    newest = of(port.get().settings());
  }

  private InForce inForce() {
    var settings = port.get().settings();
    var known = newest;
    if (!known.settings().equals(settings)) {
      known = of(settings);
      newest = known;
    }
    return known;
  }

  private InForce of(RestApiSettings settings) {
    return new InForce(
        settings,
        new AccessControl(settings, this::members),
        headers(settings, sources.identity().version(), libraryVersion));
  }

  private List<String> members() {
    return sources.views().get().stream()
        .flatMap(it -> it.members().values().stream())
        .map(it -> URI.create(it.apiUrl()).getRawAuthority().replaceFirst(":\\d+$", ""))
        .toList();
  }

  CompletionStage<HttpResponse> handle(HttpRequest request, Caller caller) {
    var start = System.nanoTime();
    var method = request.method().name();
    var path = request.getUri().path();
    var ofPage = page.answer(request, inForce().settings().ui());
    if (ofPage.isPresent()) {
      request.discardEntityBytes(system);
      return CompletableFuture.completedFuture(ofPage.get().addHeaders(inForce().headers()));
    }
    return answer(request, caller, method, path)
        .thenApply(answer -> {
          LOG.debug(
              "{} {} -> {} in {} µs",
              method,
              path,
              answer.status(),
              (System.nanoTime() - start) / 1000);
          return page.withCors(request, response(answer, request));
        });
  }

  private CompletionStage<Answer> answer(
      HttpRequest request, Caller caller, String method, String path) {
    if (!orders.handles(method, path)) {
      request.discardEntityBytes(system);
      var query = request.getUri().rawQueryString().orElse("");
      return api.answer(method, path, query);
    }
    var foreign = origins.refused(request, inForce().settings().authentication().isPresent());
    if (foreign.isPresent()) {
      request.discardEntityBytes(system);
      return CompletableFuture.completedFuture(Answer.text(403, foreign.get()));
    }
    if (path.equals(ControlApi.MEMBERS) && who(caller).isEmpty()) {
      request.discardEntityBytes(system);
      return CompletableFuture.completedFuture(
          Answer.text(
              403,
              "changing the members requires a login or a client certificate. Set"
                  + " restapi.authentication on all members, and run `matriarch reload`."));
    }
    var login = request.getHeader("Authorization").map(HttpHeader::value);
    var accessControl = inForce().gate();
    return (path.equals(ControlApi.FAILSAFE)
            ? accessControl.deniedToLeader(caller, login)
            : accessControl.denied(caller, login))
        .thenCompose(denied -> {
          if (denied.isPresent()) {
            request.discardEntityBytes(system);
            return CompletableFuture.completedFuture(denied.get());
          }
          return order(request, caller, method, path);
        });
  }

  private CompletionStage<Answer> order(
      HttpRequest request, Caller caller, String method, String path) {
    if (!bodies.tryAcquire()) {
      request.discardEntityBytes(system);
      return CompletableFuture.completedFuture(
          Answer.text(503, "too many concurrent requests. Try again later."));
    }
    var query = request.getUri().rawQueryString().orElse("");
    return request
        .entity()
        .toStrict(BODY_TIMEOUT.toMillis(), Limits.REQUEST_BYTES, system)
        .whenComplete((_, _) -> bodies.release())
        .thenApply(body -> body.getData().utf8String())
        .handle((body, failure) -> {
          if (failure != null) {
            return CompletableFuture.completedFuture(
                Answer.text(
                    400,
                    "the request body exceeds the limit of %d kB, or did not arrive within %d s"
                        .formatted(Limits.REQUEST_BYTES / 1024, BODY_TIMEOUT.toSeconds())));
          }
          var note =
              new AuditEntry(
                  method + " " + path,
                  who(caller),
                  caller.address().getHostAddress(),
                  AuditEntry.reason(path, query, body));
          if (!orders.isPoll(path, body)) {
            LOG.info("{}", note.text());
          }
          return orders.answer(method, path, query, body);
        })
        .thenCompose(answer -> answer);
  }

  private Optional<String> who(Caller caller) {
    return inForce().settings().authentication().map(Login::username).or(caller::certified);
  }

  private HttpResponse response(Answer answer, HttpRequest request) {
    var response = HttpResponse.create().withStatus(answer.status());
    if (answer.status() == BasicAuth.UNAUTHORIZED
        && request.getHeader(PageOrigins.MARK).isEmpty()) {
      response = response.addHeader(RawHeader.create("WWW-Authenticate", BasicAuth.CHALLENGE));
    }
    for (var header : answer.headers().entrySet()) {
      response = response.addHeader(RawHeader.create(header.getKey(), header.getValue()));
    }
    var plain = response;
    return answer
        .content()
        .map(content ->
            plain
                .addHeaders(inForce().headers())
                .withEntity(
                    HttpEntities.create(contentType(content.form()), bytes(content.text()))))
        .orElse(plain);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static ContentType contentType(Answer.Form form) {
    return switch (form) {
      case JSON -> ContentTypes.APPLICATION_JSON;
      case TEXT -> HTML;
      case PLAIN, METRICS -> PLAIN;
    };
  }

  private static List<HttpHeader> headers(
      RestApiSettings settings, String version, String libraryVersion) {
    var headers = new ArrayList<HttpHeader>();
    headers.add(server(settings.serverTokens(), version, libraryVersion));
    settings.httpExtraHeaders().entrySet().stream()
        .filter(RestHandler::isUsable)
        .map(header -> RawHeader.create(header.getKey(), header.getValue()))
        .forEach(headers::add);
    return List.copyOf(headers);
  }

  private static boolean isUsable(Map.Entry<String, String> header) {
    var reserved = RESERVED.contains(header.getKey().toLowerCase(Locale.ROOT));
    if (reserved) {
      LOG.warn(
          "restapi.http_extra_headers: ignoring '{}', because the server sets this header itself",
          header.getKey());
    }
    return !reserved;
  }

  private static HttpHeader server(ServerTokens tokens, String version, String libraryVersion) {
    return switch (tokens) {
      case ORIGINAL ->
          Server.create(
              ProductVersion.create("Pekko-HTTP", libraryVersion),
              ProductVersion.create("Java", Runtime.version().toString()));
      case MINIMAL -> Server.create(ProductVersion.create("Patroni", version));
      case PRODUCT_ONLY -> Server.create(ProductVersion.create("Patroni", ""));
    };
  }
}
