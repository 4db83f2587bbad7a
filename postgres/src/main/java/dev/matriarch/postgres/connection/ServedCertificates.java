package dev.matriarch.postgres.connection;

import dev.matriarch.protocol.model.Endpoint;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.NonValidatingFactory;

/** The certificates that a server presents to clients, which may be older than its files. */
public final class ServedCertificates {
  private static final int TIMEOUT_MS = 3_000;

  /** The length and code of SSLRequest (PostgreSQL documentation, "Message Formats"). */
  private static final long SSL_REQUEST = 8L << 32 | 80877103;

  private ServedCertificates() {}

  /** Does not log in. Empty if the server does not respond or does not use TLS. */
  public static List<X509Certificate> of(Endpoint server) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress(server.host(), server.port()), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      new DataOutputStream(socket.getOutputStream()).writeLong(SSL_REQUEST);
      if (socket.getInputStream().read() != 'S') {
        return List.of();
      }
      var factory = new NonValidatingFactory("");
      try (var tls = (SSLSocket) factory.createSocket(socket, server.host(), server.port(), true)) {
        var served = tls.getSession().getPeerCertificates();
        endQuietly(tls);
        return Stream.of(served).map(X509Certificate.class::cast).toList();
      }
    } catch (IOException | GeneralSecurityException _) {
      return List.of();
    }
  }

  /** A plain close also sends the alert "user_canceled", which PostgreSQL may log as a reset. */
  private static void endQuietly(SSLSocket tls) {
    try {
      tls.shutdownOutput();
      var _ = tls.getInputStream().read();
    } catch (IOException _) {
      // The certificates are known, also if the server then demands one of the client.
    }
  }
}
