package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.tls.Certificates;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.program.ProgramRun;
import dev.matriarch.config.yaml.ListenAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Creates keys and certificates with the openssl program, in a private temporary directory. */
public final class Openssl {
  static final int CA_DAYS = 3650;

  /** Apple's systems reject a server certificate that is valid for more than 825 days. */
  public static final int MEMBER_DAYS = 820;

  /** For a port that an SSH tunnel or a container engine forwards. */
  private static final List<String> FORWARDED = List.of("localhost", "127.0.0.1");

  private static final String LEAF =
      """
      basicConstraints = critical, CA:FALSE
      keyUsage = critical, digitalSignature
      authorityKeyIdentifier = keyid
      """;

  /** A private key and its certificate, in PEM format. */
  public record Pair(String key, String certificate) {}

  private Openssl() {}

  /**
   * Creates a CA with a unique name, because the old and the new CA are both trusted during a
   * rotation.
   */
  public static Pair newCa() {
    return create(
        "CN = Matriarch CA " + UUID.randomUUID(),
        CA_DAYS,
        """
        basicConstraints = critical, CA:TRUE, pathlen:0
        keyUsage = critical, keyCertSign, cRLSign
        """,
        Optional.empty(),
        Optional.empty());
  }

  /**
   * Creates a member's key and certificate.
   *
   * @param shared further names and addresses at which clients reach it, such as virtual IPs
   */
  public static Pair newMember(Member member, List<String> shared, int days, Pair ca) {
    return create(
        "CN = " + member.name(),
        days,
        memberExtensions(member, shared),
        Optional.of(ca),
        Optional.empty());
  }

  /** As {@link #newMember}, for a key that the member already has. */
  public static X509Certificate renewal(
      Member member, PublicKey key, List<String> shared, int days, Pair ca) {
    return Certificates.decode(
        create(
                "CN = " + member.name(),
                days,
                memberExtensions(member, shared),
                Optional.of(ca),
                Optional.of(key))
            .certificate());
  }

  public static Pair newOperator(String name, int days, Pair ca) {
    return create(
        "OU = operator\nCN = " + name,
        days,
        LEAF + "extendedKeyUsage = clientAuth\n",
        Optional.of(ca),
        Optional.empty());
  }

  /** An agent is both a server and a client of the others. The member's own host comes first. */
  private static String memberExtensions(Member member, List<String> shared) {
    var names =
        Stream.of(
                List.of(member.host()), member.isWitness() ? List.<String>of() : shared, FORWARDED)
            .flatMap(List::stream)
            .flatMap(Openssl::alternativeNames)
            .distinct()
            .toList();
    return LEAF
        + "extendedKeyUsage = serverAuth, clientAuth\nsubjectAltName = %s\n"
            .formatted(String.join(", ", names));
  }

  /** Before version 15, libpq compares an address only with the DNS names, as text. */
  private static Stream<String> alternativeNames(String host) {
    if (!host.matches("[\\w*.:-]+")) {
      throw new CliFailure("\"%s\" is not a host name or an IP address.".formatted(host));
    }
    return Stream.concat(
        ListenAddress.literal(host).map(it -> "IP:" + it.getHostAddress()).stream(),
        Stream.of("DNS:" + host));
  }

  /**
   * @param issuer empty for a self-signed certificate
   * @param existing is certified instead of the new key
   */
  private static Pair create(
      String subject,
      int days,
      String extensions,
      Optional<Pair> issuer,
      Optional<PublicKey> existing) {
    try {
      var work = Files.createTempDirectory("matriarch-openssl");
      try {
        Files.writeString(
            work.resolve("req.cnf"),
            "[req]\nprompt = no\ndistinguished_name = dn\n[dn]\n%s\n".formatted(subject));
        Files.writeString(work.resolve("ext.cnf"), "subjectKeyIdentifier = hash\n" + extensions);
        if (existing.isPresent()) {
          Files.writeString(
              work.resolve("old.pub"), Certificates.pem("PUBLIC KEY", existing.get().getEncoded()));
        }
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
            "x509 -req -in new.csr -extfile ext.cnf -sha256 -days %d -out new.crt %s%s"
                .formatted(
                    days,
                    issuer.isEmpty()
                        ? "-signkey new.key"
                        : "-CA ca.crt -CAkey ca.key -CAcreateserial",
                    existing.isPresent() ? " -force_pubkey old.pub" : ""));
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
      throw new CliFailure("could not use a temporary directory: " + FileFailure.withFile(e));
    }
  }

  private static void run(Path work, String arguments) {
    var command = Stream.concat(Stream.of("openssl"), Stream.of(arguments.split(" "))).toList();
    ProgramRun.of(command, work)
        .orElseThrow(() -> new CliFailure("could not run openssl. Install the package openssl."))
        .failure()
        .ifPresent(it -> {
          throw new CliFailure(it);
        });
  }
}
