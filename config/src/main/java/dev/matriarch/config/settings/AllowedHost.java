package dev.matriarch.config.settings;

import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/** An entry of {@code restapi.allowlist}: an address, a network or a host name. */
public sealed interface AllowedHost {
  Pattern NAME = Pattern.compile("(?=.*[A-Za-z])[A-Za-z0-9_-]+([.][A-Za-z0-9_-]+)*[.]?");

  /** A network, or a single address. */
  record Network(Subnet subnet) implements AllowedHost {}

  /** A host name. It is resolved for each request, because its addresses may change. */
  record Named(String name) implements AllowedHost {}

  /** Reads {@code 10.0.0.5}, {@code 10.0.0.0/24} or {@code admin.example.com}. */
  static Optional<AllowedHost> parse(String text) {
    return Subnet.parse(text, AllowedHost::literal)
        .or(() -> literal(text).map(Subnet::only))
        .<AllowedHost>map(Network::new)
        .or(() -> Optional.of(text).filter(NAME.asMatchPredicate()).map(Named::new));
  }

  private static Optional<InetAddress> literal(String text) {
    if (!text.contains(":") && text.chars().filter(it -> it == '.').count() != 3) {
      return Optional.empty(); // Java takes 10.1 for 10.0.0.1
    }
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
