package dev.matriarch.app.generate;

import dev.matriarch.protocol.model.Endpoint;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.Optional;

/**
 * The local host's name and address, for a generated configuration.
 *
 * @param address preferably IPv4; a loopback address only if there is no other
 * @param network the subnet of that address, such as {@code 10.0.0.0/24}
 */
public record ThisHost(String name, String address, String network) {

  public static ThisHost detect() {
    var found = interfaceAddress();
    return new ThisHost(
        ownName(),
        found
            .map(it -> it.getAddress().getHostAddress().replaceFirst("%.*", ""))
            .orElse("127.0.0.1"),
        found
            .map(it -> network(it.getAddress().getAddress(), it.getNetworkPrefixLength()))
            .orElse("127.0.0.0/8"));
  }

  /** The host name without its domain, like {@code hostname -s}. */
  private static String ownName() {
    try {
      var name = InetAddress.getLocalHost().getHostName();
      return name.matches("[\\d.]+") ? name : name.replaceFirst("\\..*", "");
    } catch (UnknownHostException e) {
      return "node1";
    }
  }

  private static Optional<InterfaceAddress> interfaceAddress() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(it -> it.getInterfaceAddresses().stream())
          .filter(
              it -> !it.getAddress().isLoopbackAddress() && !it.getAddress().isLinkLocalAddress())
          .sorted(Comparator.comparing(it -> it.getAddress() instanceof Inet6Address))
          .findFirst();
    } catch (SocketException e) {
      return Optional.empty();
    }
  }

  /** Its address with a port. */
  String at(int port) {
    return new Endpoint(address, port).format();
  }

  static String network(byte[] address, int bits) {
    var masked = address.clone();
    for (var at = 0; at < masked.length; at++) {
      masked[at] &= (byte) (0xff00 >> Math.clamp(bits - 8L * at, 0, 8));
    }
    try {
      return InetAddress.getByAddress(masked).getHostAddress() + "/" + bits;
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("not an IP address", e);
    }
  }
}
