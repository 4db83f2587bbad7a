package dev.matriarch.app.tls;

import java.net.Inet6Address;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/** Reads and matches the names in a certificate. */
final class SubjectNames {
  private static final int DNS = 2;
  private static final int ADDRESS = 7;

  private SubjectNames() {}

  /** The common name, host names and addresses. */
  static List<String> of(X509Certificate certificate) {
    return Stream.concat(attribute(certificate, "CN").stream(), alternatives(certificate).stream())
        .distinct()
        .toList();
  }

  /** The values of one attribute of the subject; none if that cannot be parsed. */
  static List<String> attribute(X509Certificate certificate, String type) {
    try {
      return new LdapName(certificate.getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(it -> it.getType().equalsIgnoreCase(type))
              .map(it -> it.getValue().toString())
              .toList();
    } catch (InvalidNameException _) {
      return List.of();
    }
  }

  static List<String> alternatives(X509Certificate certificate) {
    try {
      return Optional.ofNullable(certificate.getSubjectAlternativeNames())
          .orElse(List.of())
          .stream()
          .filter(it -> it.getFirst().equals(DNS) || it.getFirst().equals(ADDRESS))
          .map(it -> it.get(1).toString())
          .toList();
    } catch (CertificateParsingException _) {
      return List.of();
    }
  }

  /**
   * Whether one of the names matches the pattern.
   *
   * @param pattern a name, or {@code *.example.com} for all hosts in that domain
   */
  static boolean match(String pattern, List<String> names) {
    var meant = comparable(pattern);
    return names.stream()
        .map(SubjectNames::comparable)
        .anyMatch(
            it -> meant.startsWith("*.") ? it.endsWith(meant.substring(1)) : it.equals(meant));
  }

  /** An IPv6 address has many spellings, and the JDK reads a certificate's in the long one. */
  private static String comparable(String name) {
    try {
      return Inet6Address.ofLiteral(name).getHostAddress();
    } catch (IllegalArgumentException _) {
      return name.toLowerCase(Locale.ROOT);
    }
  }
}
