package dev.matriarch.app.tls;

import dev.matriarch.protocol.certificate.CertificateFacts;
import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Reads and encodes X.509 certificates. */
public final class Certificates {
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";

  private Certificates() {}

  /** The name in an operator's certificate: one with {@code OU=operator} that no server can use. */
  public static Optional<String> operator(X509Certificate certificate) {
    try {
      return Optional.ofNullable(certificate.getExtendedKeyUsage())
          .filter(it ->
              !it.contains(SERVER_AUTH)
                  && SubjectNames.attribute(certificate, "OU").contains("operator"))
          .map(_ -> commonName(certificate));
    } catch (CertificateParsingException _) {
      return Optional.empty();
    }
  }

  private static String commonName(X509Certificate certificate) {
    return SubjectNames.attribute(certificate, "CN").stream().findFirst().orElse("");
  }

  /** Its host names and addresses. */
  public static List<String> hosts(X509Certificate certificate) {
    return SubjectNames.alternatives(certificate);
  }

  /** Those of the hosts that it does not name. */
  public static List<String> missing(X509Certificate certificate, List<String> hosts) {
    return hosts.stream().filter(it -> !SubjectNames.match(it, hosts(certificate))).toList();
  }

  public static CertificateFacts facts(X509Certificate certificate) {
    try {
      var key =
          MessageDigest.getInstance("SHA-256").digest(certificate.getPublicKey().getEncoded());
      return new CertificateFacts(
          operator(certificate).isPresent(),
          commonName(certificate),
          HexFormat.of().formatHex(key),
          certificate.getNotBefore().toInstant().getEpochSecond(),
          certificate.getNotAfter().toInstant().getEpochSecond());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  /** Whether one of these CAs has signed the certificate, which may have expired. */
  public static boolean isSignedBy(X509Certificate certificate, List<X509Certificate> authorities) {
    return authorities.stream()
        .anyMatch(ca -> {
          try {
            certificate.verify(ca.getPublicKey());
            return true;
          } catch (GeneralSecurityException _) {
            return false;
          }
        });
  }

  /** DER in Base64. */
  public static String encode(X509Certificate certificate) {
    try {
      return Base64.getEncoder().encodeToString(certificate.getEncoded());
    } catch (CertificateException e) {
      throw new IllegalStateException("could not encode a certificate", e);
    }
  }

  /**
   * Reads PEM, or what {@link #encode} wrote.
   *
   * @throws IllegalArgumentException if it is something else
   */
  public static X509Certificate decode(String text) {
    try {
      var bytes =
          Base64.getMimeDecoder().decode(text.replaceAll("-----(BEGIN|END) CERTIFICATE-----", ""));
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(bytes));
    } catch (CertificateException | IllegalArgumentException e) {
      throw new IllegalArgumentException("invalid certificate", e);
    }
  }

  public static String pem(X509Certificate certificate) {
    return pem("CERTIFICATE", Base64.getDecoder().decode(encode(certificate)));
  }

  public static String pem(String label, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der));
  }
}
