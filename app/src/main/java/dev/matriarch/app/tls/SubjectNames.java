package dev.matriarch.app.tls;

import java.net.Inet6Address;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/** Reads and matches the names in a certificate. */
final class SubjectNames {
  private static final int DNS = 2;
  private static final int ADDRESS = 7;

  private SubjectNames() {}

  /** The common name, host names and addresses. */
  static List<String> of(X509Certificate certificate) {
    var names = new ArrayList<String>();
    try {
      for (var part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
        if (part.getType().equalsIgnoreCase("CN")) {
          names.add(part.getValue().toString());
        }
      }
      for (var other :
          Optional.ofNullable(certificate.getSubjectAlternativeNames()).orElse(List.of())) {
        if (other.getFirst().equals(DNS) || other.getFirst().equals(ADDRESS)) {
          names.add(other.get(1).toString());
        }
      }
    } catch (InvalidNameException | CertificateParsingException _) {
      // Names that cannot be parsed are ignored.
    }
    return names.stream().distinct().toList();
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
