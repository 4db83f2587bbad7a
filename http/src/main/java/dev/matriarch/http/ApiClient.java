package dev.matriarch.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.RestApiSettings.Login;
import dev.matriarch.http.client.RequestFailure;
import dev.matriarch.http.client.RestClient;
import dev.matriarch.http.exchange.TlsOffer;
import dev.matriarch.postgres.os.BackgroundTask;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Calls the REST API of Matriarch and Patroni members. A call is not retried, and by default takes
 * at most {@link #TIMEOUT}.
 */
public final class ApiClient implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final long BODY_BYTES_MAX = 4 << 20;

  /** The result of a call. */
  public sealed interface Reply {
    /** A JSON response with any status code; a failed health check has a body too. */
    record Answered(int code, JsonNode body) implements Reply {}

    /** A response that is not JSON, such as an error text or the response of another service. */
    record NotJson(int code, String text) implements Reply {}

    /** The connection failed or timed out. */
    record Unreachable(String reason) implements Reply {}
  }

  /** Finds the address of a host name; may block. */
  interface Resolver {
    InetAddress address(String host) throws UnknownHostException;
  }

  private static final String TLS_ADVICE =
      "Check ctl.cacert (or restapi.cafile), ctl.certfile and ctl.keyfile.";

  private final RestClient client;
  private final Resolver resolver;
  private final Supplier<TlsOffer> own;

  /** With Java's default trust store, and without a client certificate. */
  public ApiClient() {
    this(Optional::empty);
  }

  /**
   * @param tls is asked before each call, so that a reload takes effect; empty: Java's defaults
   */
  public ApiClient(Supplier<Optional<SSLContext>> tls) {
    this(tls, () -> TlsOffer.NONE);
  }

  /**
   * @param own whether this member can or must use TLS for an {@code http} URL
   */
  public ApiClient(Supplier<Optional<SSLContext>> tls, Supplier<TlsOffer> own) {
    this(tls, own, InetAddress::getByName);
  }

  ApiClient(Supplier<Optional<SSLContext>> tls, Supplier<TlsOffer> own, Resolver resolver) {
    this.own = own;
    this.resolver = resolver;
    client = new RestClient(tls);
  }

  /** For an agent, whose first call may be that of an election. Does not block. */
  public ApiClient opened() {
    BackgroundTask.start("rest-client", client::open);
    return this;
  }

  /**
   * Fetches a member's status.
   *
   * @param apiUrl its published URL, {@code http://host:port/patroni}; the path is ignored
   */
  public CompletableFuture<Reply> patroni(URI apiUrl) {
    return patroni(apiUrl, TIMEOUT);
  }

  CompletableFuture<Reply> patroni(URI apiUrl, Duration timeout) {
    return send(apiUrl.resolve("/patroni"), HttpRequest.newBuilder().GET(), timeout);
  }

  /** Sends a POST request; {@code apiUrl} as in {@link #patroni}. */
  public CompletableFuture<Reply> post(
      URI apiUrl, String path, String json, Optional<Login> login) {
    var request =
        HttpRequest.newBuilder()
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json));
    login.ifPresent(it -> request.header("Authorization", BasicAuth.header(it)));
    return send(apiUrl.resolve(path), request, TIMEOUT);
  }

  @Override
  public void close() {
    client.close();
  }

  private CompletableFuture<Reply> send(URI uri, HttpRequest.Builder request, Duration timeout) {

    var target =
        uri.getHost() != null
            ? CompletableFuture.completedFuture(uri)
            : CompletableFuture.supplyAsync(() -> byAddress(uri), BackgroundTask.executor("dns"));
    return target
        .thenCompose(it -> route(request.uri(it).timeout(timeout).build()))
        .thenApply(ApiClient::reply)
        // The HTTP client's own timeout covers only the response headers.
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(failure ->
            new Reply.Unreachable(
                uri + ": " + RequestFailure.reason(failure, timeout, TLS_ADVICE)));
  }

  private CompletableFuture<HttpResponse<String>> route(HttpRequest request) {
    return switch (TlsOffer.isHttps(request.uri()) ? TlsOffer.REQUIRED : own.get()) {
      case NONE -> exchange(request);
      case REQUIRED -> exchange(TlsOffer.encrypted(request));
      case AVAILABLE ->
          exchange(TlsOffer.inquiry(request))
              .thenCompose(it ->
                  switch (TlsOffer.in(it)) {
                    case NONE -> exchange(request);
                    case AVAILABLE -> preferringTls(request);
                    case REQUIRED -> exchange(TlsOffer.encrypted(request));
                  });
    };
  }

  /** An expired certificate must not hide a running primary from a candidate. */
  private CompletableFuture<HttpResponse<String>> preferringTls(HttpRequest request) {
    return exchange(TlsOffer.encrypted(request))
        .exceptionallyCompose(failure ->
            failure.getCause() instanceof SSLException
                ? exchange(request)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<HttpResponse<String>> exchange(HttpRequest request) {
    return client.sendAsync(
        request,
        BodyHandlers.limiting(BodyHandlers.ofString(StandardCharsets.UTF_8), BODY_BYTES_MAX));
  }

  /** Java's HTTP client rejects a host name with an underscore, which containers often have. */
  private URI byAddress(URI uri) {
    var authority = Optional.ofNullable(uri.getAuthority()).orElse("");
    var host = authority.replaceFirst(":\\d+$", "");
    try {
      if (host.isEmpty()) {
        throw new UnknownHostException("the URL has no host");
      }
      var address = resolver.address(host).getHostAddress();
      return URI.create(
          "%s://%s%s%s"
              .formatted(
                  uri.getScheme(),
                  address.contains(":") ? "[" + address + "]" : address,
                  authority.substring(host.length()),
                  uri.getRawPath()));
    } catch (UnknownHostException e) {
      throw new CompletionException(e);
    }
  }

  private static Reply reply(HttpResponse<String> response) {
    try {
      return new Reply.Answered(response.statusCode(), PlainJson.MAPPER.readTree(response.body()));
    } catch (JsonProcessingException _) {
      return new Reply.NotJson(response.statusCode(), response.body());
    }
  }
}
