package dev.matriarch.app.doctor;

import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.app.tls.Credentials;
import dev.matriarch.app.tls.MemberCertificates;
import dev.matriarch.app.tls.OwnCertificate;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.password.RotatedSettings;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.source.MemberListFile;
import dev.matriarch.protocol.certificate.CertificateLedger;
import dev.matriarch.protocol.status.NodeView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Whether revocations and renewals are complete. */
public record RevocationChecks(AgentSettings settings, AgentTls tls, NodeView view) {
  /**
   * The findings about this member.
   *
   * @param next what the agent would use after a restart
   */
  public List<Finding> ofMember(Credentials next) {
    var findings = new ArrayList<Finding>();
    var repair = "Check the free space and the permissions of cluster.data_dir.";
    tls.store().problem().ifPresent(it -> findings.add(Check.CERTIFICATES.warning(it, repair)));
    if (settings.postgresql().isPresent()
        && !OwnCertificate.isWritten(tls.credentials(), settings)) {
      findings.add(
          Check.CERTIFICATES.warning(
              settings.cluster().servedFile() + " does not have the certificate in effect",
              repair));
    }
    var isRenewed =
        tls.store().get().renewalOf(Certificates.facts(next.chain().getFirst()), 0).isPresent();
    var installed = settings.cluster().tls().orElseThrow().certFile().toString();
    if (isRenewed && clientCertificates().anyMatch(installed::equals)) {
      findings.add(
          Check.CERTIFICATES.warning(
              "a role's sslcert or ctl.certfile is %s, which an online renewal does not change"
                  .formatted(installed),
              "Set it to %s.".formatted(settings.cluster().servedFile())));
    }
    if (tls.isRevoked(next.chain().getFirst())) {
      findings.add(
          Check.CERTIFICATES.error(
              "the certificate in cluster.tls.certfile is revoked",
              "Run `matriarch certificate renew %s %s`, and install the folder."
                  .formatted(settings.scope(), settings.name())));
    }
    return findings;
  }

  /** The findings about the cluster. Only the leader is sure to know the former members. */
  public List<Finding> ofCluster() {
    var findings = new ArrayList<Finding>();
    virtualIps().ifPresent(findings::add);
    if (!view.holdsLease()) {
      return findings;
    }
    var known = new MemberCertificates(tls.store(), view);
    var security = view.settings().security();
    var listed =
        new MemberListFile(settings.cluster().dataDir(), settings.scope()).read().former().keySet();
    for (var former : known.policy().unrevoked(listed)) {
      findings.add(
          Check.SECURITY.difference(
              security,
              "the former member %s may still have a valid certificate".formatted(former),
              "Run `matriarch certificate revoke --member %s`, then `matriarch password rotate all`."
                  .formatted(former)));
    }
    var revocations = tls.store().get().revocations();
    known.lacking(CertificateLedger.revoking(revocations)).stream()
        .filter(it -> !revocations.isEmpty() && view.statusIfReachable(it).isPresent())
        .forEach(it ->
            findings.add(
                Check.SECURITY.difference(
                    security,
                    "%s has not saved all revocations".formatted(it),
                    "See its agent's log.")));
    return findings;
  }

  private Stream<String> clientCertificates() {
    return Stream.concat(
        RotatedSettings.roles(settings).values().stream()
            .map(it -> it.tls().getOrDefault("sslcert", "")),
        settings.restApi().client().own().stream().map(it -> it.certificate().file().toString()));
  }

  /** One command renews all certificates, so this is a finding about the cluster. */
  private Optional<Finding> virtualIps() {
    var own = tls.credentials().chain().getFirst();
    var missing =
        Certificates.missing(own, EffectiveRouting.of(settings, view.settings()).virtualIps());
    return Optional.of(missing)
        .filter(it -> !it.isEmpty() && settings.postgresql().isPresent())
        .map(it ->
            Check.SECURITY.difference(
                view.settings().security(),
                "a member's certificate lacks the virtual IP %s, so clients cannot use verify-full there"
                    .formatted(String.join(", ", it)),
                CertificateChecks.renewal(own, settings.scope()).orElse("Have your CA add it.")));
  }
}
