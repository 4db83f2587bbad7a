package dev.matriarch.app.tls;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.pem.PemContext;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A member's {@link Credentials} without the private key: enough to predict on another host whether
 * two agents accept each other.
 */
public record PublicCredentials(
    List<X509Certificate> chain, List<X509Certificate> authorities, List<String> names) {

  /** Why this member rejects the certificate of {@code other}; empty if it accepts it. */
  public Optional<String> refusalOf(PublicCredentials other) {
    return trust(_ -> false).refusal(other.chain);
  }

  MemberTrust trust(Predicate<X509Certificate> isRevoked) {
    return new MemberTrust(PemContext.trust(authorities), names, isRevoked);
  }

  public Map<String, Object> json() {
    return Map.of("certfile", encoded(chain), "cafile", encoded(authorities), "names", names);
  }

  /**
   * Reads what {@link #json} wrote.
   *
   * @throws IllegalArgumentException if it is something else
   */
  public static PublicCredentials parse(JsonNode json) {
    return new PublicCredentials(
        decoded(json.path("certfile")),
        decoded(json.path("cafile")),
        json.path("names").valueStream().map(JsonNode::asText).toList());
  }

  private static List<String> encoded(List<X509Certificate> certificates) {
    return certificates.stream().map(Certificates::encode).toList();
  }

  private static List<X509Certificate> decoded(JsonNode texts) {
    var certificates = texts.valueStream().map(it -> Certificates.decode(it.asText())).toList();
    if (certificates.isEmpty()) {
      throw new IllegalArgumentException("no certificate");
    }
    return certificates;
  }
}
