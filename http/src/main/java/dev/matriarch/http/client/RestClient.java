package dev.matriarch.http.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.postgres.os.BackgroundTask;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/**
 * Sends requests to agents. The caller decides between TLS and plain HTTP. TLS is set up only when
 * a request needs it, because that takes a sixth of a short command. Thread-safe.
 */
public final class RestClient implements AutoCloseable {
  /** On a busy host, the first TLS handshake of a new JVM takes seconds. */
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

  private final Supplier<Optional<SSLContext>> tls;

  @GuardedBy("this")
  private final Map<Boolean, HttpClient> byHttps = new HashMap<>();

  @GuardedBy("this")
  private Optional<SSLContext> inUse = Optional.empty();

  /**
   * Opens nothing yet.
   *
   * @param tls is asked before each request, so that a reload takes effect; empty: Java's defaults
   */
  public RestClient(Supplier<Optional<SSLContext>> tls) {
    this.tls = tls;
  }

  /** Starts the threads of the connection pools, which could fail later on an exhausted host. */
  public void open() {
    var _ = client(false);
    var _ = client(true);
  }

  public <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    return clientFor(request).send(request, body);
  }

  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, HttpResponse.BodyHandler<T> body) {
    return clientFor(request).sendAsync(request, body);
  }

  private HttpClient clientFor(HttpRequest request) {
    return client(TlsOffer.isHttps(request.uri()));
  }

  private synchronized HttpClient client(boolean isHttps) {
    var wanted = tls.get();
    if (!wanted.equals(inUse)) {
      Optional.ofNullable(byHttps.remove(true)).ifPresent(HttpClient::shutdown);
      inUse = wanted;
    }
    return byHttps.computeIfAbsent(isHttps, this::create);
  }

  @GuardedBy("this")
  private HttpClient create(boolean isHttps) {
    var builder =
        HttpClient.newBuilder()
            .executor(BackgroundTask.executor("rest-client"))
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(CONNECT_TIMEOUT);
    if (isHttps) {
      inUse.ifPresent(builder::sslContext);
    } else {
      // Never used: redirects are not followed. Without it the builder loads Java's CA
      // certificates.
      builder.sslContext(new SSLContext(null, null, "none") {}).sslParameters(new SSLParameters());
    }
    return builder.build();
  }

  @Override
  public synchronized void close() {
    byHttps.values().forEach(HttpClient::shutdownNow);
  }
}
