package dev.matriarch.app.setup.install;

import static dev.matriarch.app.setup.folder.MemberFolder.CERTIFICATE;
import static dev.matriarch.app.setup.folder.MemberFolder.CONFIGURATION;
import static dev.matriarch.app.setup.folder.MemberFolder.TLS_FILES;
import static dev.matriarch.app.setup.install.Installation.AGENT_UNIT;
import static dev.matriarch.app.setup.install.Installation.ETC;
import static dev.matriarch.app.setup.install.Installation.isActive;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.setup.folder.MemberFolder;
import dev.matriarch.app.setup.folder.PrivateFiles;
import dev.matriarch.app.setup.host.HostPlan;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;

/** {@code install --certificates}: replaces a member's key and certificates. */
final class CertificateInstall {
  private final Installation installation;
  private final HostPlan plan;

  CertificateInstall(Installation installation) {
    this.installation = installation;
    this.plan = installation.plan();
  }

  void run(MemberFolder source) {
    var target = installation.target();
    var replaces = Files.exists(target.file(CERTIFICATE));
    if (replaces) {
      checkSuccession(source, target);
    }
    installation.confirm();
    var texts = new LinkedHashMap<Path, String>();
    TLS_FILES.forEach(it -> texts.put(target.file(it), PrivateFiles.read(source.file(it))));
    installation.write(texts);
    installation.say(
        "Installed the certificate of %s in %s; it expires at %s."
            .formatted(
                source.commonName(),
                target.path(),
                source.certificate().getNotAfter().toInstant()));
    installation.say(
        replaces
            ? "A running agent uses the new files within a minute."
            : "To use them, set member.crt, member.key and ca.crt in cluster.tls.");
    if (installation.managesHost()) {
      reloadIfServing(AGENT_UNIT, target.file(CONFIGURATION));
      reloadIfServing("pgbouncer.service", PgBouncerSetup.fileInUse(plan));
    }
  }

  /** PostgreSQL and PgBouncer read their certificate only at a reload. */
  private void reloadIfServing(String unit, Path configuration) {
    var serves =
        HostPlan.textOf(configuration)
            .lines()
            .anyMatch(it -> it.contains("_cert_file") && it.contains(ETC + "/" + CERTIFICATE));
    if (serves && isActive(unit)) {
      HostPlan.require(List.of("systemctl", "reload", unit));
      installation.say("Reloaded %s, so that clients get the new certificate.".formatted(unit));
    }
  }

  /**
   * Checks a certificate that replaces the installed one. The other members presumably trust the
   * same CAs as this host, and must accept it.
   */
  private void checkSuccession(MemberFolder source, MemberFolder installed) {
    var name = source.commonName();
    var own =
        installed
            .configuration()
            .filter(it -> it.textAt("cluster.members." + name).isPresent())
            .flatMap(it -> it.textAt("name"))
            .filter(it -> !it.equals(name));
    if (own.isPresent()) {
      throw new CliFailure(
          "this is the certificate of %s, but this host is %s; nothing was changed. Install each folder on its own host."
              .formatted(name, own.get()));
    }
    if (!name.equals(installed.commonName())) {
      plan.warn(
          "this is the certificate of %s, but this host has that of %s."
              .formatted(name, installed.commonName()));
    }
    if (!source.isSignedBy(installed.authorities())) {
      plan.warn(
          "this host does not trust the CA of the new certificate yet. Members that do not"
              + " trust it either will reject this member. First install only the new ca.crt on all"
              + " members.");
    }
    if (!installed.isSignedBy(source.authorities())) {
      plan.warn(
          "the new ca.crt does not include the CA of this host's current certificate. This"
              + " member will reject members whose certificates are still from that CA.");
    }
  }
}
