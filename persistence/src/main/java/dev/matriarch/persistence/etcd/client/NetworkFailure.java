package dev.matriarch.persistence.etcd.client;

import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** Describes a network failure for operators. */
final class NetworkFailure {
  private static final String CERTIFICATE =
      "; etcd may have rejected the client certificate in etcd3.cert, or may require one";

  private NetworkFailure() {}

  /**
   * Classifies a failure. With TLS, a member that rejects the client certificate may close the
   * connection before its reason arrives.
   */
  static EtcdResponse.Unable of(ExecutionException failure, boolean isTls) {
    if (causes(failure).anyMatch(UnresolvedAddressException.class::isInstance)) {
      return new EtcdResponse.Unable("could not resolve the host name", true);
    }
    return switch (causes(failure).skip(1).findFirst().orElse(failure)) {
      case HttpConnectTimeoutException _ -> new EtcdResponse.Unable("connection timed out", true);
      case ConnectException _ -> new EtcdResponse.Unable("connection refused", true);
      case SSLHandshakeException _ -> new EtcdResponse.Unable(tls(text(failure)), true);
      case SSLException _ -> new EtcdResponse.Unable(tls(text(failure)), false);
      default ->
          new EtcdResponse.Unable(
              "the connection was closed, %s%s".formatted(text(failure), isTls ? CERTIFICATE : ""),
              false);
    };
  }

  private static String tls(String text) {
    if (text.contains("unable to find valid certification path")
        || text.contains("PKIX path validation failed")) {
      return "its certificate is not signed by a CA in etcd3.cacert (%s)".formatted(text);
    }
    if (text.contains("No subject alternative") || text.contains("No name matching")) {
      return "its certificate is not valid for this address (%s)".formatted(text);
    }
    if (text.contains("Unsupported or unrecognized SSL message")) {
      return "it does not use TLS. Set etcd3.protocol to http.";
    }
    if (text.contains("certificate_required") || text.contains("bad_certificate")) {
      return "it rejected the client certificate in etcd3.cert, or requires one (%s)"
          .formatted(text);
    }
    return "TLS handshake failed: %s".formatted(text);
  }

  /** The innermost message, which is the most specific. */
  private static String text(Throwable failure) {
    return causes(failure)
        .flatMap(it -> Optional.ofNullable(it.getMessage()).stream())
        .reduce((_, inner) -> inner)
        .orElse(failure.getClass().getSimpleName());
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, it -> it != null, Throwable::getCause);
  }
}
