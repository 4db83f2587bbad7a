package dev.matriarch.postgres;

import dev.matriarch.config.dynamic.EffectiveLogins;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.conf.Conninfo;
import dev.matriarch.postgres.connection.ClientCertificate;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.TlsOptions;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prepares and tests the logins that PostgreSQL and its programs make to other servers. */
public record LibpqLogin(PostgresHost host) {
  private static final Logger LOG = LoggerFactory.getLogger(LibpqLogin.class);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration PSQL_TIMEOUT = Duration.ofSeconds(20);

  /**
   * The role with a decrypted copy of its key, which is as private as the password file. libpq
   * takes a passphrase only from the connection string, which logs and process lists show.
   */
  public Credentials unlocked(Credentials role) {
    var options = new TreeMap<>(role.tls());
    if (options.remove("sslpassword") == null) {
      return role;
    }
    var copy =
        host.agentDir()
            .resolve("sslkey-%08x".formatted(options.getOrDefault("sslkey", "").hashCode()));
    try {
      var key =
          ClientCertificate.of(new TlsOptions(role.tls()))
              .map(ClientCertificate::plainKey)
              .orElse("");
      if (Files.notExists(copy) || !Files.readString(copy).equals(key)) {
        AtomicWriter.at(copy).ownedBy(OsUser.of(host.dataDir()).fileOwner()).replace(key);
      }
    } catch (CertificateException | IOException e) {
      LOG.warn("could not decrypt the key of role {}: {}", role.username(), e.getMessage());
    }
    options.put("sslkey", copy.toString());
    return role.withTls(options);
  }

  /**
   * Why this host could not stream from the server. psql is asked too, if it is installed, because
   * the accepted names and options depend on libpq's version.
   */
  public Optional<String> failure(Endpoint server, Credentials replication) {
    try {
      PgConnection.to(server, replication)
          .openReplication(PgConnection.SHORT_JOB, ANSWER_TIMEOUT)
          .close();
    } catch (SQLException e) {
      // No member streams from itself, so its own pg_hba.conf need not admit it.
      return Optional.of(sentence(e.getMessage()))
          .filter(_ -> !isOfServer(e) || !server.equals(host.settings().connectAddress()));
    }
    return host.resources()
        .tools()
        .found()
        .filter(it -> Files.isExecutable(Path.of(it.binaries().program("psql"))))
        .flatMap(it -> psql(it, server, replication));
  }

  /** Why this host would fail {@code security.verify_servers} at the server. */
  public Optional<String> unverifiable(Endpoint server) {
    var logins = EffectiveLogins.verifying(host.agent());
    return failure(server, logins.replication())
        .or(() ->
            logins.rewind().tls().equals(logins.replication().tls())
                    || logins.rewind().password().isEmpty()
                ? Optional.empty()
                : tlsFailure(server, logins.rewind()));
  }

  private static Optional<String> tlsFailure(Endpoint server, Credentials role) {
    try {
      PgConnection.to(server, role).checkLogin();
      return Optional.empty();
    } catch (SQLException e) {
      return Optional.of("role %s: %s".formatted(role.username(), sentence(e.getMessage())))
          .filter(_ -> !isOfServer(e));
    }
  }

  private Optional<String> psql(
      PostgresInstallation.Tools tools, Endpoint server, Credentials role) {
    var user = tools.user();
    try (var passwords = SecretFile.passFile(host.agentDir(), server, role, user.switchTo())) {
      var conninfo =
          Conninfo.of(
              server,
              unlocked(role),
              PgConnection.SHORT_JOB,
              passwords.path(),
              new TreeMap<>(Map.of("replication", "true")));
      var argv =
          List.of(
              tools.binaries().program("psql"), "-Xw", "-c", "IDENTIFY_SYSTEM", conninfo.format());
      return new PgCommand(user.switchTo(), argv, user.environment()).runToSuccess(PSQL_TIMEOUT)
              instanceof Outcome.Failed(var reason)
          ? Optional.of(sentence(reason))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.of("could not run psql: " + e);
    }
  }

  /** The server sends its own errors only after the handshake. */
  private static boolean isOfServer(SQLException failure) {
    return failure instanceof PSQLException it && it.getServerErrorMessage() != null;
  }

  private static String sentence(@Nullable String message) {
    return String.valueOf(message).strip().replaceFirst("\\.$", "");
  }
}
