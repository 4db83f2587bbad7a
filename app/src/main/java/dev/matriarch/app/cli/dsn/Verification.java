package dev.matriarch.app.cli.dsn;

import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.postgres.connection.ServedCertificates;
import dev.matriarch.postgres.connection.ServerName;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.List;

/** Finds out whether a driver can verify the servers by the name under which it reaches them. */
final class Verification {
  private Verification() {}

  /**
   * Asks the servers, because their certificates can come from any CA. If none answers, it assumes
   * the certificates of {@code init --secure}.
   */
  static boolean isNamedByServers(Destination to, ClusterReport cluster) {
    if (to.kind() == Destination.Kind.HOST_LIST) {
      return true; // security.verify_servers requires it
    }
    var host = to.servers().getFirst().host();
    var certificates =
        cluster.members().parallelStream()
            .filter(it -> !it.isUnreachable())
            .flatMap(it -> it.postgres().stream())
            .flatMap(it -> ServedCertificates.of(it).stream().limit(1))
            .toList();
    if (!certificates.isEmpty()) {
      return certificates.stream().allMatch(new ServerName(host)::isIn);
    }
    return to.kind() == Destination.Kind.VIRTUAL_IP
        ? ListenAddress.literal(host).isPresent()
        : List.of("localhost", "127.0.0.1").contains(host);
  }
}
