package dev.matriarch.app.doctor;

import static dev.matriarch.app.doctor.Check.CERTIFICATES;

import dev.matriarch.app.tls.Credentials;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.process.RunningPostmaster;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Whether the certificate files are valid. An open connection hides an invalid certificate until it
 * breaks.
 */
public final class CertificateChecks {
  private CertificateChecks() {}

  static List<Finding> expiry(Optional<Credentials> tls, AgentSettings settings, Instant now) {
    var findings =
        Stream.of(
                tls.stream().flatMap(it -> it.expiries().stream()),
                Expiry.of(settings.restApi()).stream(),
                Expiry.served(settings).stream())
            .flatMap(it -> it)
            .map(it -> expiry(it, settings.scope(), now))
            .toList();
    return findings.isEmpty() ? List.of(CERTIFICATES.ok("no certificate is configured")) : findings;
  }

  /** The hint for a member's certificate from the CA of {@code init}. */
  static Optional<String> renewal(X509Certificate certificate, String scope) {
    return Optional.of(
            "On the host with the CA, run `matriarch certificate renew %s --online`."
                .formatted(scope))
        .filter(_ ->
            certificate.getBasicConstraints() < 0
                && certificate.getIssuerX500Principal().getName().startsWith("CN=Matriarch CA "));
  }

  private static Finding expiry(Expiry expiry, String scope, Instant now) {
    var subject =
        "%s in %s".formatted(expiry.certificate().getSubjectX500Principal(), expiry.key());
    var hint = "Replace it and run `matriarch reload`: see production/tls.md in the manual.";
    if (expiry.at().isBefore(now)) {
      return CERTIFICATES.error("%s expired at %s".formatted(subject, expiry.at()), hint);
    }
    var text = "%s expires at %s".formatted(subject, expiry.at());
    return expiry.isDue(now)
        ? CERTIFICATES.warning(text, renewal(expiry.certificate(), scope).orElse(hint))
        : CERTIFICATES.ok(text);
  }

  /** Compares what the local server presents with its file. Empty if it is down or has no TLS. */
  static Optional<Finding> served(PostgresSettings settings) {
    if (RunningPostmaster.find(settings.dataDir()).isEmpty()) {
      return Optional.empty();
    }
    var local = PgConnection.local(settings);
    try (var connection = local.open(PgConnection.SHORT_JOB, PgConnection.STATEMENT_TIMEOUT)) {
      var query = "SELECT current_setting('ssl_cert_file') WHERE current_setting('ssl')::bool";
      return Sql.rows(connection, query, it -> it.getString(1)).stream()
          .findFirst()
          .map(file ->
              served(ServedCertificates.of(local.server()), settings.dataDir().resolve(file)));
    } catch (SQLException e) {
      return Optional.empty(); // the check of the logins reports that
    }
  }

  private static Finding served(List<X509Certificate> chain, Path file) {
    var hint =
        "Check ssl_cert_file and ssl_key_file, run `matriarch reload`, and see PostgreSQL's log.";
    if (chain.isEmpty()) {
      return CERTIFICATES.error("ssl is on, but the TLS handshake with PostgreSQL failed", hint);
    }
    try {
      return PemFile.read(file).certificates().getFirst().equals(chain.getFirst())
          ? CERTIFICATES.ok("PostgreSQL serves the certificate in " + file)
          : CERTIFICATES.warning("PostgreSQL has not loaded the certificate in " + file, hint);
    } catch (PemFile.Unusable e) {
      return CERTIFICATES.warning("could not use %s: %s".formatted(file, e.getMessage()), hint);
    }
  }

  /** Whether the agents would accept each other with the files that they have, by member. */
  public static List<Finding> betweenAgents(Map<String, HostReport.Tls> members) {
    var findings = new ArrayList<Finding>();
    var with = members.keySet().stream().filter(it -> has(members, it)).toList();
    if (!with.isEmpty() && with.size() < members.size()) {
      findings.add(
          CERTIFICATES.error(
              "cluster.tls is configured on %s only".formatted(String.join(", ", with)),
              "Configure it on all members or on none, then run `matriarch apply-tls`."));
    }
    members.forEach((name, own) ->
        members.forEach((otherName, other) ->
            own.files()
                .flatMap(files -> other.files().flatMap(files::refusalOf))
                .map(why ->
                    CERTIFICATES
                        .error(
                            "cluster.tls of %s rejects the certificate of %s: %s"
                                .formatted(name, otherName, why),
                            "Replace the certificate, or correct cluster.tls.cafile or"
                                + " cluster.tls.names of %s.".formatted(name))
                        .about(otherName))
                .ifPresent(findings::add)));
    if (findings.isEmpty() && with.size() > 1) {
      findings.add(CERTIFICATES.ok(String.join(", ", with) + " accept each other's certificates"));
    }
    return findings;
  }

  private static boolean has(Map<String, HostReport.Tls> members, String name) {
    return Optional.ofNullable(members.get(name)).flatMap(HostReport.Tls::files).isPresent();
  }
}
