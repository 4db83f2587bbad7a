package dev.matriarch.app.client;

import dev.matriarch.http.client.RestClient;
import dev.matriarch.http.exchange.TlsOffer;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLHandshakeException;

/** Chooses between TLS and plain HTTP for each request of a command, and adds the login. */
final class HttpClients implements AutoCloseable {
  private final Encryption tls;
  private final Optional<String> authorization;
  private final RestClient client;

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** Whether an agent has said that TLS is required. No response can reset it. */
  private volatile boolean isRequired;

  HttpClients(Encryption tls, Optional<String> authorization) {
    this.tls = tls;
    this.authorization = authorization;
    client = new RestClient(tls::context);
  }

  /**
   * Sends a request. Where TLS may be required, an encrypted request always carries the login,
   * which reveals configuration values.
   *
   * @param needsLogin whether the request is useless without it
   */
  <T> HttpResponse<T> send(
      HttpRequest request, boolean needsLogin, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {

    var offer = offer(request, needsLogin);
    if (offer != TlsOffer.NONE) {
      try {
        return exchange(
            TlsOffer.encrypted(request),
            needsLogin || isRequired || tls.clearText() != Encryption.ClearText.ALLOWED,
            body);
      } catch (SSLHandshakeException failure) {
        if (offer == TlsOffer.REQUIRED) {
          throw failure;
        }
        warnOfPlainHttp(
            "TLS with %s failed: %s".formatted(request.uri().getAuthority(), failure.getMessage()));
      }
    } else if (needsLogin
        && authorization.isPresent()
        && tls.clearText() == Encryption.ClearText.WITH_WARNING) {
      warnOfPlainHttp(
          request.uri().getAuthority() + " offers no TLS. To require TLS, use an https:// URL.");
    }
    return exchange(request, needsLogin, body);
  }

  private void warnOfPlainHttp(String reason) {
    if (!hasWarned.getAndSet(true)) {
      tls.warnings().accept("warning: using plain HTTP, because " + reason);
    }
  }

  /** If TLS can be used for this request, makes it mandatory from now on. */
  boolean requireTls(HttpRequest request) throws IOException, InterruptedException {
    var isOffered = offer(request, true) != TlsOffer.NONE;
    if (isOffered) {
      isRequired = true;
    }
    return isOffered;
  }

  private TlsOffer offer(HttpRequest request, boolean needsLogin)
      throws IOException, InterruptedException {
    if (TlsOffer.isHttps(request.uri()) || tls.clearText() == Encryption.ClearText.NEVER) {
      return TlsOffer.REQUIRED;
    }
    if (tls.context().isEmpty()) {
      return isRequired && needsLogin ? TlsOffer.REQUIRED : TlsOffer.NONE;
    }
    return isRequired
        ? TlsOffer.REQUIRED
        : TlsOffer.in(
            exchange(TlsOffer.inquiry(request), false, HttpResponse.BodyHandlers.discarding()));
  }

  private <T> HttpResponse<T> exchange(
      HttpRequest request, boolean withLogin, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    var whole = HttpRequest.newBuilder(request, (_, _) -> true).setHeader(TlsOffer.HEADER, "?");
    authorization.filter(_ -> withLogin).ifPresent(it -> whole.header("Authorization", it));
    var response = client.send(whole.build(), body);
    if (TlsOffer.in(response) == TlsOffer.REQUIRED) {
      isRequired = true;
    }
    return response;
  }

  @Override
  public void close() {
    client.close();
  }
}
