package dev.matriarch.app.setup;

import dev.matriarch.app.cli.client.CliFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Creates keys and certificates with the openssl program, in a private temporary directory. */
final class Openssl {
  static final int CA_DAYS = 3650;
  static final int MEMBER_DAYS = 1095;

  /** A private key and its certificate, in PEM format. */
  record Pair(String key, String certificate) {}

  private Openssl() {}

  /**
   * Creates a CA with a unique name, because the old and the new CA are both trusted during a
   * rotation.
   */
  static Pair newCa() {
    return create(
        "Matriarch CA " + UUID.randomUUID(),
        CA_DAYS,
        """
        basicConstraints = critical, CA:TRUE, pathlen:0
        keyUsage = critical, keyCertSign, cRLSign
        """,
        Optional.empty());
  }

  /** An agent is both a server and a client of the others. */
  static Pair newMember(Member member, int days, Pair ca) {
    return create(
        member.name(),
        days,
        """
        basicConstraints = critical, CA:FALSE
        keyUsage = critical, digitalSignature
        extendedKeyUsage = serverAuth, clientAuth
        authorityKeyIdentifier = keyid
        subjectAltName = %s:%s
        """
            .formatted(member.address().isPresent() ? "IP" : "DNS", member.host()),
        Optional.of(ca));
  }

  /**
   * @param issuer empty for a self-signed certificate
   */
  private static Pair create(String name, int days, String extensions, Optional<Pair> issuer) {
    try {
      var work = Files.createTempDirectory("matriarch-openssl");
      try {
        Files.writeString(
            work.resolve("req.cnf"),
            "[req]\nprompt = no\ndistinguished_name = dn\n[dn]\nCN = %s\n".formatted(name));
        Files.writeString(work.resolve("ext.cnf"), "subjectKeyIdentifier = hash\n" + extensions);
        if (issuer.isPresent()) {
          Files.writeString(work.resolve("ca.key"), issuer.get().key());
          Files.writeString(work.resolve("ca.crt"), issuer.get().certificate());
        }
        run(
            work,
            "req -new -config req.cnf -newkey ec -pkeyopt ec_paramgen_curve:P-256"
                + " -pkeyopt ec_param_enc:named_curve -nodes -keyout new.key -out new.csr");
        run(
            work,
            "x509 -req -in new.csr -extfile ext.cnf -sha256 -days %d -out new.crt %s"
                .formatted(
                    days,
                    issuer.isEmpty()
                        ? "-signkey new.key"
                        : "-CA ca.crt -CAkey ca.key -CAcreateserial"));
        return new Pair(
            Files.readString(work.resolve("new.key")), Files.readString(work.resolve("new.crt")));
      } finally {
        try (var files = Files.list(work)) {
          for (var file : files.toList()) {
            Files.delete(file);
          }
        }
        Files.delete(work);
      }
    } catch (IOException e) {
      throw new CliFailure("could not use a temporary directory: " + e);
    }
  }

  private static void run(Path work, String arguments) {
    var command = Stream.concat(Stream.of("openssl"), Stream.of(arguments.split(" "))).toList();
    ProgramRun.of(command, work)
        .orElseThrow(() -> new CliFailure("could not run openssl. Install the package openssl."))
        .requireSuccess();
  }
}
