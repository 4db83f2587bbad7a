package dev.matriarch.app.cli.client;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Sets up TLS only when an HTTPS request needs it, because that takes a sixth of a short command.
 */
final class HttpClients implements AutoCloseable {
  private final Optional<SSLContext> tls;
  private final Duration connectTimeout;
  private final Map<Boolean, HttpClient> byHttps = new ConcurrentHashMap<>();

  /**
   * @param tls empty for Java's defaults
   */
  HttpClients(Optional<SSLContext> tls, Duration connectTimeout) {
    this.tls = tls;
    this.connectTimeout = connectTimeout;
  }

  <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    return byHttps
        .computeIfAbsent("https".equalsIgnoreCase(request.uri().getScheme()), this::create)
        .send(request, body);
  }

  private HttpClient create(boolean isHttps) {
    var builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
    if (isHttps) {
      tls.ifPresent(builder::sslContext);
    } else {
      // Never used: redirects are not followed. Without it the builder loads Java's CA
      // certificates.
      builder.sslContext(new SSLContext(null, null, "none") {}).sslParameters(new SSLParameters());
    }
    return builder.build();
  }

  @Override
  public void close() {
    byHttps.values().forEach(HttpClient::shutdownNow);
  }
}
