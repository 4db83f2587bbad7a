package dev.matriarch.app.setup.certificate;

import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.setup.cluster.ClusterDirectory;
import dev.matriarch.app.tls.Certificates;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code certificate revoke}. */
@Command(
    name = "revoke",
    description = "Revoke the certificates of an operator or a former member.")
final class RevokeCertificateCommand extends ChangeCommand {
  @Mixin private final Consent consent = new Consent();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIRECTORY",
      description = "The directory with the CA, which has the operators' certificates.")
  private Optional<Path> path = Optional.empty();

  @Option(
      names = "--operator",
      paramLabel = "NAME",
      description = "Revoke all certificates issued to this operator so far.")
  private Optional<String> operator = Optional.empty();

  @Option(
      names = "--member",
      paramLabel = "NAME",
      description =
          "Revoke all certificates of a former member, or the earlier ones of a running member.")
  private Optional<String> member = Optional.empty();

  @Override
  public Integer call() {
    if (operator.isPresent() == member.isPresent()) {
      throw new CliFailure("specify either --operator NAME or --member NAME.");
    }
    var directory = path.map(ClusterDirectory::new);
    var inDirectory = directory.map(ClusterDirectory::operators).orElse(List.of());
    var issued =
        inDirectory.stream().filter(it -> Certificates.operator(it).equals(operator)).toList();
    new DirectoryLogin(connection, spec, directory)
        .run(cluster -> {
          var isKnown =
              operator
                  .filter(it -> !issued.isEmpty() || hasLoggedIn(it, cluster, inDirectory))
                  .isPresent();
          consent.require(
              "A revocation cannot be undone. Revoke the certificates of %s in cluster %s?"
                  .formatted(
                      operator.or(() -> member).orElseThrow(), cluster.agents().cluster().scope()),
              "Aborting, nothing was changed",
              out());
          operator.ifPresent(it -> cluster.revokeOperator(it, issued, isKnown));
          member.ifPresent(it -> {
            cluster.revokeMember(it);
            out()
                .println(
                    "If a former host knows the passwords, run `matriarch password rotate all`.");
          });
        });
    return 0;
  }

  /** Only warns otherwise: a certificate that was never used must be revocable without the CA. */
  private boolean hasLoggedIn(
      String name, CertificateClient cluster, List<X509Certificate> inDirectory) {
    var names = new TreeSet<String>();
    cluster.operators().forEach(it -> names.add(it.commonName()));
    inDirectory.forEach(it -> Certificates.operator(it).ifPresent(names::add));
    if (!names.contains(name)) {
      err()
          .println(
              "warning: no certificate of operator %s is known%s. Check the spelling, including upper and lower case.%s"
                  .formatted(
                      name,
                      names.isEmpty() ? "" : ", only of " + String.join(", ", names),
                      path.isPresent()
                          ? ""
                          : " For operators who have never logged in, specify the directory with"
                              + " the CA."));
    }
    return names.contains(name);
  }
}
