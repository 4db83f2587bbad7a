package dev.matriarch.app.cli.dsn;

import dev.matriarch.app.tls.Certificates;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.connection.ServerName;
import dev.matriarch.protocol.response.ClusterReport;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Finds out how a driver can verify the servers of a destination.
 *
 * @param served by the servers that answer; they are not asked for a host list
 */
record Verification(Destination to, List<X509Certificate> served) {

  /** Asks the servers, because their certificates can come from any CA. */
  static Verification of(Destination to, ClusterReport cluster) {
    if (to.kind() == Destination.Kind.HOST_LIST) {
      return new Verification(to, List.of());
    }
    return new Verification(
        to,
        cluster.members().parallelStream()
            .filter(it -> !it.isUnreachable())
            .flatMap(it -> it.postgres().stream())
            .flatMap(it -> ServedCertificates.of(it).stream().limit(1))
            .toList());
  }

  /** Whether this CA has signed their certificates, as after {@code init --tls}. */
  boolean isPossibleWith(String caFile) {
    try {
      var authorities = PemFile.read(Path.of(caFile)).certificates();
      return !served.isEmpty()
          && served.stream().allMatch(it -> Certificates.isSignedBy(it, authorities));
    } catch (PemFile.Unusable _) {
      return false;
    }
  }

  /** If no server answers, it assumes the certificates of {@code init --secure}. */
  boolean isNamedByServers() {
    if (to.kind() == Destination.Kind.HOST_LIST) {
      return true; // security.verify_servers requires it
    }
    var host = to.servers().getFirst().host();
    if (!served.isEmpty()) {
      return served.stream().allMatch(new ServerName(host)::isIn);
    }
    return to.kind() == Destination.Kind.VIRTUAL_IP
        ? ListenAddress.literal(host).isPresent()
        : List.of("localhost", "127.0.0.1").contains(host);
  }
}
