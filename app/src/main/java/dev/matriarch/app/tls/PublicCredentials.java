package dev.matriarch.app.tls;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.config.pem.PemContext;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member's {@link Credentials} without the private key: enough to predict on another host whether
 * two agents accept each other.
 */
public record PublicCredentials(
    List<X509Certificate> chain, List<X509Certificate> authorities, List<String> names) {

  /** Why this member rejects the certificate of {@code other}; empty if it accepts it. */
  public Optional<String> refusalOf(PublicCredentials other) {
    return trust().refusal(other.chain);
  }

  MemberTrust trust() {
    return new MemberTrust(PemContext.trust(authorities), names);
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
    var texts = new ArrayList<String>();
    try {
      for (var certificate : certificates) {
        texts.add(Base64.getEncoder().encodeToString(certificate.getEncoded()));
      }
    } catch (CertificateException e) {
      throw new IllegalStateException("could not encode a certificate", e);
    }
    return texts;
  }

  private static List<X509Certificate> decoded(JsonNode texts) {
    var certificates = new ArrayList<X509Certificate>();
    try {
      var factory = CertificateFactory.getInstance("X.509");
      for (var text : texts) {
        var bytes = new ByteArrayInputStream(Base64.getDecoder().decode(text.asText()));
        certificates.add((X509Certificate) factory.generateCertificate(bytes));
      }
    } catch (CertificateException e) {
      throw new IllegalArgumentException("invalid certificate", e);
    }
    if (certificates.isEmpty()) {
      throw new IllegalArgumentException("no certificate");
    }
    return certificates;
  }
}
