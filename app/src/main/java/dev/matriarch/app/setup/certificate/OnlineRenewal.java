package dev.matriarch.app.setup.certificate;

import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.Openssl;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.app.tls.CertificatesResponse;
import dev.matriarch.protocol.response.ClusterReport;
import java.nio.file.Files;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Signs the members' public keys again, and gives the certificates to the cluster. No private key
 * moves.
 */
record OnlineRenewal(ClusterDirectory directory, CertificateClient cluster, int days) {
  /**
   * @param names empty for all members
   */
  void run(List<String> names) {
    var ca = directory.ca(days);
    var report = cluster.agents().cluster();
    var known = cluster.list();
    // With etcd, the report omits the members that are down.
    var all =
        Stream.concat(
                report.members().stream().map(ClusterReport.Member::name),
                known.current().stream().map(it -> it.member().value()))
            .distinct()
            .sorted()
            .toList();
    var renewed = new LinkedHashMap<Member, X509Certificate>();
    for (var name : names.isEmpty() ? all : names) {
      if (!all.contains(name)) {
        throw new CliFailure(
            "member \"%s\" does not exist. Members: %s.".formatted(name, String.join(", ", all)));
      }
      var current = current(Member.validName("member", name), known);
      var hosts = new ArrayList<>(Certificates.hosts(current));
      if (report.member(name).filter(ClusterReport.Member::isWitness).isEmpty()) {
        hosts.addAll(known.virtualIps());
      }
      var member = new Member(name, hosts.getFirst(), false);
      renewed.put(member, Openssl.renewal(member, current.getPublicKey(), hosts, days, ca));
    }
    cluster.renew(List.copyOf(renewed.values()));
    // A member whose certificate expires while it is away can only be given its folder.
    var files = new PrivateFiles();
    renewed.forEach((member, certificate) ->
        inFolder(member.name())
            .filter(it -> it.getPublicKey().equals(certificate.getPublicKey()))
            .ifPresent(_ ->
                files.put(
                    directory.folder(member).file(MemberFolder.CERTIFICATE),
                    Certificates.pem(certificate))));
    try {
      files.write();
    } catch (CliFailure e) {
      cluster
          .err()
          .println(
              "warning: the folders in %s keep the previous certificates: %s"
                  .formatted(directory.path(), e.getMessage()));
    }
  }

  /** The CA signs only a key that it has certified for this member before. */
  private X509Certificate current(String name, CertificatesResponse known) {
    var current =
        known.current().stream()
            .filter(it -> it.member().value().equals(name))
            .findFirst()
            .map(it -> Certificates.decode(it.encoded()))
            .or(() -> inFolder(name))
            .filter(it -> !known.revokes(it))
            .orElseThrow(() ->
                new CliFailure(
                    "the certificate of %s is not known; nothing was changed. Start its agent, or name the other members."
                        .formatted(name)));
    if (!Certificates.isSignedBy(current, directory.authorities().subList(0, 1))
        || !Certificates.facts(current).commonName().equals(name)
        || Certificates.hosts(current).isEmpty()) {
      throw new CliFailure(
          "the current CA in %s has not issued the certificate in use to %s; nothing was changed. Specify this cluster's directory. To change the CA or the keys, omit --online."
              .formatted(directory.path(), name));
    }
    return current;
  }

  private Optional<X509Certificate> inFolder(String name) {
    return Optional.of(new MemberFolder(directory.path().resolve(name)))
        .filter(it -> Files.exists(it.file(MemberFolder.CERTIFICATE)))
        .map(MemberFolder::certificate);
  }
}
