package dev.matriarch.postgres.connection;

import dev.matriarch.config.pem.PemContext;
import dev.matriarch.postgres.password.AcceptedPasswords;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.SocketException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.postgresql.Driver;
import org.postgresql.PGProperty;
import org.postgresql.ssl.NonValidatingFactory;
import org.postgresql.ssl.WrappedFactory;

/**
 * One login over TCP that treats the TLS options as libpq does. The driver alone reads few key
 * formats, knows no revocation list, and reports a TLS failure like an unreachable server.
 */
public final class TcpLogin {
  /** The SQLSTATE of a TLS failure: {@code sqlserver_rejected_establishment_of_sqlconnection}. */
  private static final String REJECTED = "08004";

  /** The driver passes only text to the socket factory, which it creates on the calling thread. */
  private static final ScopedValue<TcpLogin> CURRENT = ScopedValue.newInstance();

  private final Endpoint server;
  private final TlsOptions options;
  private final boolean verifies;
  private Optional<ClientCertificate> certificate = Optional.empty();

  /** For the driver. The files are read only if the server offers TLS. */
  public static final class Sockets extends WrappedFactory {
    public Sockets() throws CertificateException {
      factory = CURRENT.get().context().getSocketFactory();
    }
  }

  private TcpLogin(Endpoint server, TlsOptions options, boolean verifies) {
    this.server = server;
    this.options = options;
    this.verifies = verifies;
  }

  /**
   * Logs in.
   *
   * @param properties the driver's, without those of TLS
   * @throws SQLException after a TLS failure, one that {@link PgConnection#isRefusal} accepts
   */
  public static Connection open(
      Endpoint server, String database, TlsOptions options, Properties properties)
      throws SQLException {
    var mistake = options.mistake();
    if (mistake.isPresent()) {
      throw new SQLException(mistake.get(), REJECTED);
    }
    var all = (Properties) properties.clone();
    options.get("channel_binding").ifPresent(it -> PGProperty.CHANNEL_BINDING.set(all, it));
    options.get("sslnegotiation").ifPresent(it -> PGProperty.SSL_NEGOTIATION.set(all, it));
    return new TcpLogin(server, options, true).connect(database, all);
  }

  /**
   * As {@link #open}, to the agent's own server, which is not verified: an expired certificate or
   * revocation list must not keep the agent from monitoring and fencing it.
   */
  static Connection openOwn(
      Endpoint server, String database, TlsOptions options, Properties properties)
      throws SQLException {
    return new TcpLogin(server, options, false).connect(database, properties);
  }

  private Connection connect(String database, Properties properties) throws SQLException {
    try {
      return attempt(options.requiresTls() ? "require" : options.mode(), database, properties);
    } catch (SQLException e) {
      var failure = new SQLException(tlsFailure(e).orElseThrow(() -> e), REJECTED, e);
      if (options.mode().equals("prefer")) {
        try {
          return attempt("disable", database, properties);
        } catch (SQLException plain) {
          if (!PgConnection.isRefusal(plain)
              || AcceptedPasswords.WRONG_PASSWORD.equals(plain.getSQLState())) {
            throw plain;
          }
        }
      }
      throw failure;
    }
  }

  private Connection attempt(String mode, String database, Properties properties)
      throws SQLException {
    PGProperty.SOCKET_FACTORY.set(properties, InterruptibleSockets.class.getName());
    PGProperty.SSL_MODE.set(properties, mode);
    PGProperty.SSL_FACTORY.set(properties, Sockets.class.getName());
    var url =
        "jdbc:postgresql://%s/%s"
            .formatted(server.format(), URLEncoder.encode(database, StandardCharsets.UTF_8));
    return ScopedValue.where(CURRENT, this)
        .call(() -> Optional.ofNullable(new Driver().connect(url, properties)))
        .orElseThrow(() -> new SQLException("the JDBC driver does not accept the URL " + url));
  }

  private SSLContext context() throws CertificateException {
    certificate = ClientCertificate.of(options);
    return PemContext.of(
        certificate.stream().toArray(KeyManager[]::new),
        verifies
            ? new ServerTrust(options, server.host())
            : new NonValidatingFactory.NonValidatingTM());
  }

  /** Empty for a server that is silent, stopping, or refuses the login after the handshake. */
  private Optional<String> tlsFailure(SQLException failure) {
    for (var cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      var message = String.valueOf(cause.getMessage());
      if (cause instanceof CertificateException) {
        return Optional.of(message);
      }
      if (cause instanceof SSLException && message.contains("fatal alert")) {
        return Optional.of("the server ended the TLS handshake: " + message);
      }
      // The reset can overtake the alert. A channel reports a failed write without a subclass.
      if ((cause instanceof SocketException || cause.getClass() == IOException.class)
          && certificate.filter(ClientCertificate::wasPresented).isPresent()) {
        return Optional.of("the server ended the TLS handshake after it received sslcert");
      }
    }
    return Optional.empty();
  }
}
