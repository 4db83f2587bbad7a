package dev.matriarch.http.page;

import dev.matriarch.http.exchange.AgentAccess;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.TlsOffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/** Serves the web UI: its files, its event stream, and CORS preflight requests. */
public final class PageApi {
  private static final String PAGE = "/ui";
  private static final String EVENTS = "/events";

  private final EventStreams events;
  private final PageOrigins origins;

  /**
   * Creates the handler for one server.
   *
   * @param origins the origins that may read from and send change requests to this agent
   */
  public PageApi(AgentAccess sources, PageOrigins origins, Supplier<TlsOffer> tls) {
    events = new EventStreams(sources, tls);
    this.origins = origins;
  }

  /**
   * The response to a request for the web UI; empty for other requests.
   *
   * @param served whether the web UI is enabled
   */
  public Optional<HttpResponse> answer(HttpRequest request, boolean served) {
    var path = request.getUri().path();
    return switch (request.method().name()) {
      case "GET" -> get(request, path, served);
      case "OPTIONS" ->
          request
              .getHeader("Access-Control-Request-Method")
              .flatMap(_ -> origins.ofMember(request))
              .map(PageApi::preflight);
      default -> Optional.empty();
    };
  }

  private Optional<HttpResponse> get(HttpRequest request, String path, boolean served) {
    if (path.equals(EVENTS)) {
      return Optional.of(stream(request));
    }
    if (!path.equals(PAGE) && !path.startsWith(PAGE + "/")) {
      return Optional.empty();
    }
    return Optional.of(
        served ? file(path) : text(404, "the web UI is disabled (restapi.ui is false)"));
  }

  /** Adds CORS headers if the request comes from a member's web UI. */
  public HttpResponse withCors(HttpRequest request, HttpResponse response) {
    return origins.ofMember(request).map(it -> allowing(response, it)).orElse(response);
  }

  private static HttpResponse allowing(HttpResponse response, String origin) {
    return response
        .addHeader(RawHeader.create("Access-Control-Allow-Origin", origin))
        .addHeader(RawHeader.create("Access-Control-Allow-Credentials", "true"))
        .addHeader(RawHeader.create("Access-Control-Expose-Headers", Answer.REFUSAL_HEADER))
        .addHeader(RawHeader.create("Vary", "Origin"));
  }

  /** The response to a CORS preflight request from another member's web UI. */
  private static HttpResponse preflight(String origin) {
    return allowing(HttpResponse.create().withStatus(204), origin)
        .addHeader(RawHeader.create("Access-Control-Allow-Methods", "POST, PUT, PATCH, DELETE"))
        .addHeader(
            RawHeader.create(
                "Access-Control-Allow-Headers",
                "Authorization, Content-Type, " + PageOrigins.MARK));
  }

  private HttpResponse stream(HttpRequest request) {
    return events
        .open()
        .map(it ->
            withCors(
                request,
                HttpResponse.create()
                    .addHeader(RawHeader.create("Cache-Control", "no-store"))
                    .addHeader(RawHeader.create("X-Accel-Buffering", "no"))
                    .withEntity(
                        HttpEntities.createCloseDelimited(
                            MediaTypes.TEXT_EVENT_STREAM.toContentType(), it))))
        .orElseGet(() ->
            withCors(
                request,
                text(
                    503,
                    "too many event streams (the limit is %d). Close a web UI tab or matriarch top, or connect to another member."
                        .formatted(EventStreams.STREAMS_MAX))));
  }

  private HttpResponse file(String path) {
    if (path.equals(PAGE)) {
      // The UI uses relative URLs, so that a proxy can serve it under any path.
      return HttpResponse.create().withStatus(308).addHeader(RawHeader.create("Location", "ui/"));
    }
    var name = path.substring(PAGE.length() + 1);
    return PageFile.named(name.isEmpty() ? PageFile.INDEX : name)
        .map(it ->
            HttpResponse.create()
                .addHeaders(headers())
                .withEntity(HttpEntities.create(it.type(), it.bytes())))
        .orElseGet(() -> text(404, "no such file in the web UI"));
  }

  /** The security headers: no external resources, no markup from strings, and no framing. */
  private List<HttpHeader> headers() {
    // CSP has no syntax for an IPv6 address, so only the port restricts such a member.
    var members =
        origins.all().stream()
            .map(it -> " " + it.replaceFirst("\\[.*]", "*"))
            .distinct()
            .collect(Collectors.joining());
    return List.of(
        RawHeader.create(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                + " connect-src 'self'%s; base-uri 'none'; form-action 'none';".formatted(members)
                + " frame-ancestors 'none'; require-trusted-types-for 'script';"
                + " trusted-types 'none'"),
        RawHeader.create("X-Content-Type-Options", "nosniff"),
        RawHeader.create("Referrer-Policy", "no-referrer"),
        RawHeader.create("Cache-Control", "no-cache"));
  }

  private static HttpResponse text(int status, String text) {
    return HttpResponse.create().withStatus(status).withEntity(HttpEntities.create(text + "\n"));
  }
}
