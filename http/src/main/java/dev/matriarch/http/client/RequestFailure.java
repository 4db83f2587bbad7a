package dev.matriarch.http.client;

import java.net.ConnectException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** Words why a request got no response. */
public final class RequestFailure {
  private RequestFailure() {}

  /**
   * Returns the reason.
   *
   * @param timeout of the request
   * @param tlsAdvice what to do after a TLS failure
   */
  public static String reason(Throwable failure, Duration timeout, String tlsAdvice) {
    var cause =
        failure instanceof CompletionException
            ? Objects.requireNonNullElse(failure.getCause(), failure)
            : failure;
    if (Stream.iterate(cause, Objects::nonNull, Throwable::getCause)
        .anyMatch(
            it -> it instanceof UnresolvedAddressException || it instanceof UnknownHostException)) {
      return "unknown host";
    }
    if (String.valueOf(cause.getMessage()).contains("received no bytes")) {
      return "the connection was closed without a response";
    }
    return switch (cause) {
      case HttpConnectTimeoutException _ ->
          "connection timed out after %d s"
              .formatted(Math.min(RestClient.CONNECT_TIMEOUT.toSeconds(), timeout.toSeconds()));
      case HttpTimeoutException _, TimeoutException _ ->
          "no response within %d s".formatted(timeout.toSeconds());
      case SSLHandshakeException _ ->
          "TLS handshake failed: %s. %s".formatted(cause.getMessage(), tlsAdvice);
      case SSLException _ -> "TLS failed: %s. %s".formatted(cause.getMessage(), tlsAdvice);
      case ConnectException _ -> "connection refused";
      default -> cause.toString();
    };
  }
}
