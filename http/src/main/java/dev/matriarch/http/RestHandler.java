package dev.matriarch.http;

import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.config.settings.RestApiSettings.ServerTokens;
import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.http.page.PageApi;
import dev.matriarch.http.page.PageOrigins;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.DateTime;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.StatusCodes;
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

  private final ClassicActorSystemProvider system;
  private final GuardedApi api;
  private final PageApi page;

  private final AgentAccess sources;
  private final String libraryVersion;
  private final Supplier<RestPort> port;

  private volatile InForce newest;

  /** The current settings and the values derived from them. */
  private record InForce(RestApiSettings settings, List<HttpHeader> headers) {}

  RestHandler(ClassicActorSystemProvider system, Supplier<RestPort> port, AgentAccess sources) {
    this.system = system;
    this.port = port;
    this.sources = sources;
    var origins = new PageOrigins(sources.views());
    api = new GuardedApi(system, sources, origins);
    page = new PageApi(sources, origins, () -> port.get().offer());
    libraryVersion = system.classicSystem().settings().config().getString("pekko.http.version");
    newest = of(port.get().settings());
  }

  private InForce inForce(RestApiSettings settings) {
    var known = newest;
    if (!known.settings().equals(settings)) {
      known = of(settings);
      newest = known;
    }
    return known;
  }

  private InForce of(RestApiSettings settings) {
    return new InForce(settings, headers(settings, sources.identity().version(), libraryVersion));
  }

  CompletionStage<HttpResponse> handle(HttpRequest request, Caller caller) {
    var start = System.nanoTime();
    var method = request.method().name();
    var path = request.getUri().path();
    var now = port.get();
    var headers = inForce(now.settings()).headers();
    var ofPage = page.answer(request, now.settings().ui());
    if (ofPage.isPresent()) {
      request.discardEntityBytes(system);
      return CompletableFuture.completedFuture(
          withOffer(request, now, ofPage.get().addHeaders(headers)));
    }
    return api.answer(request, caller, now)
        .thenApply(answer -> {
          log(method, path, answer, start);
          return page.withCors(
              request, withOffer(request, now, response(answer, request, headers)));
        });
  }

  /** The whole response. */
  CompletionStage<ByteBuffer> handle(PlainCheck check, RestPort now) {
    var start = System.nanoTime();
    return CompletableFuture.completedFuture(check)
        .thenCompose(it -> api.answer(it, now))
        .exceptionally(failure -> {
          LOG.error("could not answer {} {}", check.method(), check.path(), failure);
          return new Answer(500, Optional.empty());
        })
        .thenApply(answer -> {
          log(check.method(), check.path(), answer, start);
          return ByteBuffer.wrap(bytes(render(check, answer, now)));
        });
  }

  private String render(PlainCheck check, Answer answer, RestPort now) {
    var lines = new StringJoiner("\r\n");
    lines.add("HTTP/1.1 " + StatusCodes.get(answer.status()));
    if (answer.content().isPresent()) {
      inForce(now.settings()).headers().forEach(it -> lines.add(it.name() + ": " + it.value()));
      lines.add("Date: " + DateTime.now().toRfc1123DateTimeString());
    }
    if (check.isLast()) {
      lines.add("Connection: close");
    }
    answer.content().ifPresent(it -> lines.add("Content-Type: " + contentType(it.form())));
    var body = answer.content().map(Answer.Content::text).orElse("");
    if (!check.method().equals("HEAD")) {
      lines.add("Content-Length: " + bytes(body).length);
    }
    return lines.add("").add(body).toString();
  }

  private static void log(String method, String path, Answer answer, long startNanos) {
    LOG.debug(
        "{} {} -> {} in {} µs",
        method,
        path,
        answer.status(),
        (System.nanoTime() - startNanos) / 1000);
  }

  private static HttpResponse withOffer(HttpRequest request, RestPort port, HttpResponse response) {
    return request.getHeader(TlsOffer.HEADER).isEmpty()
        ? response
        : response.addHeader(RawHeader.create(TlsOffer.HEADER, port.offer().text()));
  }

  private static HttpResponse response(
      Answer answer, HttpRequest request, List<HttpHeader> headers) {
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
                .addHeaders(headers)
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
    if ((header.getKey() + header.getValue()).chars().anyMatch(it -> it == '\r' || it == '\n')) {
      LOG.warn(
          "restapi.http_extra_headers: ignoring '{}', because it contains a line break",
          header.getKey());
      return false;
    }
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
