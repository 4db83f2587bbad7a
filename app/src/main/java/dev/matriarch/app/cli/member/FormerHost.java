package dev.matriarch.app.cli.member;

import dev.matriarch.app.client.CertificateClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.Prompt;
import java.io.Console;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * Ends the access of a host that was removed or replaced: first its certificates, then the
 * passwords.
 */
final class FormerHost {
  private static final String ROTATE = "`matriarch password rotate all`";

  @Option(
      names = "--rotate-passwords",
      description =
          "Also rotate all passwords, which the old host knows (default: ask on a terminal).")
  private boolean rotate;

  boolean wantsRotation() {
    return rotate;
  }

  void lockOutRemoved(String name, CertificateClient cluster, Consent consent) {
    offerRotation(
        revoke(name, cluster, () -> cluster.revokeMember(name), "Then run"), cluster, consent);
  }

  void lockOutReplaced(
      String name,
      Optional<X509Certificate> successor,
      CertificateClient cluster,
      Consent consent) {
    offerRotation(
        revoke(
            name,
            cluster,
            () -> cluster.replaceHost(name, successor),
            "When the new host has joined, run"),
        cluster,
        consent);
  }

  /**
   * The member list has already changed, so a failed revocation is only a warning unless a rotation
   * was requested.
   */
  private void offerRotation(Optional<String> problem, CertificateClient cluster, Consent consent) {
    if (problem.isPresent() && rotate) {
      throw new CliFailure(problem.get());
    } else if (problem.isPresent()) {
      cluster.err().println("warning: " + problem.get());
    } else if (rotate
        || (!consent.isForced()
            && isAttended()
            && new Prompt(cluster.out())
                .confirm(
                    "The old host knows the cluster's passwords. Rotate them now? Your own clients"
                        + " of these accounts will need the new ones."))) {
      var reply =
          cluster
              .agents()
              .post(Optional.empty(), "/rotate-password", Map.of("accounts", List.of("all")));
      if (reply.status() != 200) {
        throw new CliFailure(
            "could not rotate the passwords: %s\nOnly %s remains to be run."
                .formatted(reply.text(), ROTATE));
      }
      cluster.out().println(reply.text());
    } else {
      cluster
          .out()
          .println(
              "The old host still knows the passwords. To change them, run %s.".formatted(ROTATE));
    }
  }

  static String remedy(String name, String when) {
    return "%s `matriarch certificate revoke --member %s` and %s.".formatted(when, name, ROTATE);
  }

  private static Optional<String> revoke(
      String name, CertificateClient cluster, Runnable request, String whenToRepeat) {
    try {
      if (!cluster.hasTls()) {
        return Optional.of(
            "the old host of %s keeps its access, because cluster.tls is not set. Erase it, or change the passwords manually."
                .formatted(name));
      }
      request.run();
      return Optional.empty();
    } catch (CliFailure e) {
      return Optional.of(
          "could not revoke the certificates of %s: %s\n%s"
              .formatted(name, e.getMessage(), remedy(name, whenToRepeat)));
    }
  }

  /** A script that pipes answers, such as with {@code yes}, has not agreed to a rotation. */
  private static boolean isAttended() {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
  }
}
