package dev.matriarch.config.settings;

import java.net.InetAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/** An entry of {@code restapi.allowlist}: an address, a network or a host name. */
public sealed interface AllowedHost {
  Pattern NAME = Pattern.compile("(?=.*[A-Za-z])[A-Za-z0-9_-]+([.][A-Za-z0-9_-]+)*[.]?");

  /**
   * A network in CIDR notation.
   *
   * @param bits the prefix length; the full length for a single address
   */
  record Network(InetAddress address, int bits) implements AllowedHost {
    public boolean contains(InetAddress other) {
      return other.getAddress().length == address.getAddress().length
          && Arrays.equals(first(other), first(address));
    }

    private byte[] first(InetAddress of) {
      var bytes = Arrays.copyOf(of.getAddress(), (bits + 7) / 8);
      if (bits % 8 > 0) {
        bytes[bytes.length - 1] &= (byte) (0xff << (8 - bits % 8));
      }
      return bytes;
    }
  }

  /** A host name. It is resolved for each request, because its addresses may change. */
  record Named(String name) implements AllowedHost {}

  /** Reads {@code 10.0.0.5}, {@code 10.0.0.0/24} or {@code admin.example.com}. */
  static Optional<AllowedHost> parse(String text) {
    var slash = text.indexOf('/');
    var address = literal(slash < 0 ? text : text.substring(0, slash));
    if (address.isEmpty()) {
      return slash < 0 && NAME.matcher(text).matches()
          ? Optional.of(new Named(text))
          : Optional.empty();
    }
    var all = address.get().getAddress().length * 8;
    var bits = slash < 0 ? Integer.toString(all) : text.substring(slash + 1);
    return Optional.of(bits)
        .filter(it -> it.matches("\\d{1,3}"))
        .map(Integer::parseInt)
        .filter(it -> it <= all)
        .map(it -> new Network(address.get(), it));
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
