package dev.matriarch.http;

import java.net.InetAddress;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * The client of a connection.
 *
 * @param tls absent for plain HTTP
 */
record Caller(InetAddress address, Optional<SSLEngine> tls) {
  /** The subject of the verified client certificate, if one was presented. */
  Optional<String> certified() {
    return tls.flatMap(it -> {
      try {
        return Optional.of(it.getSession().getPeerPrincipal().getName());
      } catch (SSLPeerUnverifiedException e) {
        return Optional.empty();
      }
    });
  }
}
