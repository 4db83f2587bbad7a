package dev.matriarch.app.tls;

import dev.matriarch.config.pem.PemContext;
import dev.matriarch.config.pem.PemFile;
import dev.matriarch.config.settings.ClusterSettings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.protocol.certificate.CertificateLedger;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;

/**
 * The contents of the {@code cluster.tls} files.
 *
 * @param chain the member's certificate, followed by any intermediate CAs
 * @param names see {@link ClusterSettings.Tls}
 */
public record Credentials(
    PrivateKey key,
    List<X509Certificate> chain,
    List<X509Certificate> authorities,
    List<String> names) {

  /** The result of reading the files. */
  public sealed interface Reading {}

  public record Usable(Credentials credentials) implements Reading {}

  /** The files are unreadable or invalid. */
  public record Unusable(List<Problem> problems) implements Reading {}

  public static Reading read(ClusterSettings.Tls files) {
    var problems = new ArrayList<Problem>();
    var authorities = read("cafile", files.caFile(), PemFile::certificates, problems);
    var chain = read("certfile", files.certFile(), PemFile::certificates, problems);
    var key =
        chain.flatMap(it ->
            read(
                "keyfile",
                files.keyFile(),
                file -> file.keyOf(it.getFirst().getPublicKey(), Optional.empty()),
                problems));
    return problems.isEmpty()
        ? new Usable(
            new Credentials(
                key.orElseThrow(), chain.orElseThrow(), authorities.orElseThrow(), files.names()))
        : new Unusable(List.copyOf(problems));
  }

  private static <T> Optional<T> read(
      String name, Path file, PemContext.Part<T> part, List<Problem> problems) {
    return PemContext.part(new PemContext.Named("cluster.tls." + name, file), part, problems);
  }

  /** What an operator should do about the certificates, if anything. */
  public Optional<String> warning() {
    return withoutKey()
        .refusalOf(withoutKey())
        .map(
            "cluster.tls.certfile: other members will reject this member's certificate: %s."
                ::formatted)
        .or(() ->
            expiries().stream()
                .filter(it -> it.isDue(Instant.now()))
                .map(Expiry::warning)
                .findFirst());
  }

  public List<Expiry> expiries() {
    return List.of(
        Expiry.of("cluster.tls.certfile", chain), Expiry.of("cluster.tls.cafile", authorities));
  }

  public PublicCredentials withoutKey() {
    return new PublicCredentials(chain, authorities, names);
  }

  /**
   * With the certificate that the cluster has delivered for this key, if a trusted CA has signed
   * it.
   */
  Credentials renewed(CertificateLedger ledger) {
    try {
      return ledger
          .renewalOf(Certificates.facts(chain.getFirst()), Instant.now().getEpochSecond())
          .map(it -> Certificates.decode(it.encoded()))
          .filter(it ->
              it.getPublicKey().equals(chain.getFirst().getPublicKey())
                  && Certificates.isSignedBy(it, authorities))
          .map(it -> new Credentials(key, List.of(it), authorities, names))
          .orElse(this);
    } catch (IllegalArgumentException _) {
      return this; // a damaged ledger must not keep the agent from starting
    }
  }

  SSLContext context(Predicate<X509Certificate> isRevoked) {
    return PemContext.of(PemContext.keys(key, chain), withoutKey().trust(isRevoked));
  }

  /** Omits the private key. */
  @Override
  public String toString() {
    var own = chain.getFirst();
    return "%s, valid until %s"
        .formatted(own.getSubjectX500Principal(), own.getNotAfter().toInstant());
  }
}
