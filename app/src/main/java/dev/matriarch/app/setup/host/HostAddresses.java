package dev.matriarch.app.setup.host;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.ListenAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import java.util.Map;

/** Tells by this host's addresses whose host it is. */
public final class HostAddresses {
  private HostAddresses() {}

  public static boolean include(String host) {
    try {
      for (var address : InetAddress.getAllByName(host)) {
        // Debian resolves a host's own name to 127.0.1.1, which no interface lists.
        if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
          return true;
        }
      }
      return false;
    } catch (IOException _) {
      return false;
    }
  }

  /** Whether a host name or address stands for this literal address. */
  public static boolean resolvesTo(String host, String address) {
    try {
      return ListenAddress.literal(address)
          .filter(List.of(InetAddress.getAllByName(host))::contains)
          .isPresent();
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Passes a host behind NAT, which has no member's address, and one that several members share.
   *
   * @param hosts those of the members, by name
   * @throws CliFailure if this host has another member's address, and not {@code host}
   */
  public static void refuseOtherMembers(String member, String host, Map<String, String> hosts) {
    if (include(host)) {
      return;
    }
    hosts.forEach((other, itsHost) -> {
      if (!other.equals(member) && include(itsHost)) {
        throw new CliFailure(
            "this is the folder of %s at %s, but this host has the address of %s (%s); nothing was changed. Install each folder on its own host."
                .formatted(member, host, other, itsHost));
      }
    });
  }
}
