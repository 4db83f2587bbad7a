package dev.matriarch.http.exchange;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Whether an agent accepts TLS. A client that may fall back asks in plain HTTP, because an older
 * agent would leave a handshake unanswered.
 */
public enum TlsOffer {
  NONE,
  AVAILABLE,
  REQUIRED;

  /** A response has this header if the request has it. */
  public static final String HEADER = "X-Matriarch-TLS";

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  public static TlsOffer in(HttpResponse<?> response) {
    var text = response.headers().firstValue(HEADER).orElse("");
    return Stream.of(values()).filter(it -> it.text().equals(text)).findFirst().orElse(NONE);
  }

  /** Asks the recipient of a request for its offer. */
  public static HttpRequest inquiry(HttpRequest before) {
    var inquiry =
        HttpRequest.newBuilder(before.uri().resolve("/liveness"))
            .header(HEADER, "?")
            .method("OPTIONS", HttpRequest.BodyPublishers.noBody());
    before.timeout().ifPresent(inquiry::timeout);
    return inquiry.build();
  }

  /** The same request over TLS, to the same port. */
  public static HttpRequest encrypted(HttpRequest request) {
    var uri = request.uri();
    if (isHttps(uri)) {
      return request;
    }
    var https =
        "https://%s:%d%s%s"
            .formatted(
                uri.getHost(),
                uri.getPort() < 0 ? 80 : uri.getPort(),
                uri.getRawPath(),
                uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
    return HttpRequest.newBuilder(request, (_, _) -> true).uri(URI.create(https)).build();
  }

  public static boolean isHttps(URI uri) {
    return "https".equalsIgnoreCase(uri.getScheme());
  }
}
