package dev.matriarch.postgres.connection;

import dev.matriarch.config.yaml.ListenAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** The host to which a client connects, which {@code verify-full} looks for by libpq's rules. */
public record ServerName(String host) {
  private static final int DNS_NAME = 2;
  private static final int IP_ADDRESS = 7;
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|(?<!\\\\),)CN=([^,+]*)");

  public boolean isIn(X509Certificate certificate) {
    try {
      return names(certificate).stream().anyMatch(this::isHost);
    } catch (CertificateException _) {
      return false;
    }
  }

  /** The common name applies only without an alternative name of the host's kind. */
  Set<String> names(X509Certificate certificate) throws CertificateException {
    var ownKind = ListenAddress.literal(host).isPresent() ? IP_ADDRESS : DNS_NAME;
    var names = new TreeSet<String>();
    var hasOwnKind = false;
    for (var name :
        Optional.ofNullable(certificate.getSubjectAlternativeNames()).orElse(List.of())) {
      if (name.getFirst() instanceof Integer kind && (kind == DNS_NAME || kind == IP_ADDRESS)) {
        names.add(name.get(1).toString());
        hasOwnKind |= kind == ownKind;
      }
    }
    if (!hasOwnKind) {
      COMMON_NAME
          .matcher(certificate.getSubjectX500Principal().getName())
          .results()
          .reduce((_, last) -> last)
          .ifPresent(it -> names.add(it.group(1)));
    }
    return names;
  }

  private boolean isHost(String name) {
    var address = ListenAddress.literal(host);
    return address.isPresent()
        ? address.equals(ListenAddress.literal(name))
        : name.equalsIgnoreCase(host)
            || name.equalsIgnoreCase(host.replaceFirst("^[^.]+\\.", "*."));
  }
}
