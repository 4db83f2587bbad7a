package dev.matriarch.app.tls;

import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.RestApiSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.process.RunningPostmaster;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The certificate of a PEM file that expires first.
 *
 * @param key the configuration key that names the file
 */
public record Expiry(String key, X509Certificate certificate) {
  /** How long before expiry to warn. A manual renewal can take days. */
  private static final Duration RENEWAL = Duration.ofDays(14);

  public static Expiry of(String key, List<X509Certificate> certificates) {
    return new Expiry(
        key, Collections.min(certificates, Comparator.comparing(X509Certificate::getNotAfter)));
  }

  /** Reads the files of the REST API. An unreadable file is left out. */
  public static List<Expiry> of(RestApiSettings settings) {
    return settings.tls().stream()
        .flatMap(files ->
            Stream.of(
                read("restapi.certfile", files.certFile()),
                files.caFile().flatMap(it -> read("restapi.cafile", it))))
        .flatMap(Optional::stream)
        .toList();
  }

  /** Asks the local PostgreSQL. Empty if it is not running or does not use TLS. */
  public static Optional<Expiry> served(AgentSettings settings) {
    return settings
        .postgresql()
        .filter(it -> RunningPostmaster.find(it.dataDir()).isPresent())
        .map(it -> ServedCertificates.of(PgConnection.local(it).server()))
        .filter(it -> !it.isEmpty())
        .map(it -> of("postgresql.parameters.ssl_cert_file", it));
  }

  private static Optional<Expiry> read(String key, Path file) {
    return PemContext.part(
            new PemContext.Named(key, file), PemFile::certificates, new ArrayList<>())
        .map(it -> of(key, it));
  }

  public String warning() {
    return "%s: a certificate expires at %s.".formatted(key, at());
  }

  public Instant at() {
    return certificate.getNotAfter().toInstant();
  }

  /** Whether it is time to renew it. A short-lived certificate is due in its last tenth. */
  public boolean isDue(Instant now) {
    var tenth = Duration.between(certificate.getNotBefore().toInstant(), at()).dividedBy(10);
    return at().minus(Collections.min(List.of(tenth, RENEWAL))).isBefore(now);
  }
}
