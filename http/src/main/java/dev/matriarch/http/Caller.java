package dev.matriarch.http;

import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * The client of a connection.
 *
 * @param tls absent for plain HTTP
 * @param isVerified whether the handshake checks a client certificate against restapi.cafile
 */
record Caller(InetAddress address, Optional<SSLEngine> tls, boolean isVerified) {
  /** The client's certificate chain, if any. */
  Optional<List<X509Certificate>> chain() {
    return tls.flatMap(it -> {
      try {
        return Optional.of(
            Stream.of(it.getSession().getPeerCertificates())
                .map(X509Certificate.class::cast)
                .toList());
      } catch (SSLPeerUnverifiedException e) {
        return Optional.empty();
      }
    });
  }
}
