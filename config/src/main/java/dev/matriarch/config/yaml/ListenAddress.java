package dev.matriarch.config.yaml;

import dev.matriarch.protocol.model.Endpoint;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One or more addresses with one port: {@code 10.0.0.1}, {@code 10.0.0.1:5432}, {@code *:5432},
 * {@code a,b:5432}, {@code [::1]:port}.
 *
 * @param hosts without brackets, at least one
 */
public record ListenAddress(List<String> hosts, int port) {
  private static final Pattern HOST = Pattern.compile("\\*|[A-Za-z0-9_.:%-]+");
  private static final Pattern PORT = Pattern.compile("\\d{1,5}");

  /** Four decimal numbers: Java also accepts {@code 10.1}, and libc reads {@code 010} as octal. */
  private static final Pattern IPV4 = Pattern.compile("((0|[1-9]\\d*)\\.){3}(0|[1-9]\\d*)");

  private static final Set<String> WILDCARDS = Set.of("*", "0.0.0.0", "::");

  /** Parses a list in which only the last host may have a port; empty if it is malformed. */
  public static Optional<ListenAddress> parse(String text, int defaultPort) {
    var items = text.strip().split(",", -1);
    var last = items[items.length - 1].strip();
    var colon = last.lastIndexOf(':');
    var before = last.substring(0, Math.max(colon, 0));
    // Without brackets, an IPv6 address has a port only if the whole text is not a valid address,
    // as in :::8008.
    var hasPort =
        colon >= 0
            && (before.indexOf(':') < 0
                || before.endsWith("]")
                || (isIpv6(before) && !isIpv6(last)));
    var portText = last.substring(colon + 1);
    if (hasPort && !PORT.matcher(portText).matches()) {
      return Optional.empty();
    }
    var port = hasPort ? Integer.parseInt(portText) : defaultPort;
    items[items.length - 1] = hasPort ? before : last;
    var hosts = new ArrayList<String>();
    for (var item : items) {
      var host = bare(item.strip());
      if (!HOST.matcher(host).matches() || (host.contains(":") && !isIpv6(host))) {
        return Optional.empty();
      }
      hosts.add(host);
    }
    return port < 1 || port > 65_535
        ? Optional.empty()
        : Optional.of(new ListenAddress(List.copyOf(hosts), port));
  }

  /**
   * Whether an IPv6 address without brackets ends in what looks like a port, as in {@code
   * ::1:5432}. It is read as part of the address, whereas Patroni reads it as the port.
   */
  static boolean isAmbiguous(String text) {
    var last = text.substring(text.lastIndexOf(',') + 1).strip();
    return last.matches(".*:[1-9]\\d{3}")
        && isIpv6(last)
        && isIpv6(last.substring(0, last.lastIndexOf(':')));
  }

  /** The only host with the port; empty if there are several. */
  public Optional<Endpoint> endpoint() {
    return hosts.size() == 1 ? Optional.of(new Endpoint(hosts.getFirst(), port)) : Optional.empty();
  }

  /** An address that others can connect to: one host, which is not a wildcard. */
  public Optional<Endpoint> reachable() {
    return endpoint().filter(endpoint -> !isWildcard(endpoint.host()));
  }

  public static boolean isWildcard(String host) {
    return WILDCARDS.contains(host);
  }

  public static boolean isLoopback(String host) {
    var lower = host.toLowerCase(Locale.ROOT);
    return lower.equals("localhost") || lower.equals("::1") || lower.matches("127(\\.\\d+){3}");
  }

  /** Empty unless the host is an IP address that all programs read in the same way. */
  public static Optional<InetAddress> literal(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host))
          .filter(it ->
              it instanceof Inet6Address
                  ? host.matches("[0-9A-Fa-f:]+")
                  : IPV4.matcher(host).matches());
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Whether other hosts could connect to it without naming an interface. */
  public static boolean isUnicast(InetAddress address) {
    return !address.isLoopbackAddress()
        && !address.isAnyLocalAddress()
        && !address.isMulticastAddress()
        && !(address instanceof Inet6Address && address.isLinkLocalAddress());
  }

  private static boolean isIpv6(String host) {
    try {
      // The zone names an interface, which another host need not have.
      return Inet6Address.ofLiteral(host.replaceFirst("%.+", "")) instanceof Inet6Address;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static String bare(String host) {
    return host.startsWith("[") && host.endsWith("]") && host.length() > 2
        ? host.substring(1, host.length() - 1)
        : host;
  }
}
