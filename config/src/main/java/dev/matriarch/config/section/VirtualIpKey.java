package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.ListenAddress;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.protocol.model.Endpoint;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads {@code virtual_ip}. */
public final class VirtualIpKey {
  private static final String KEY = "virtual_ip";

  private VirtualIpKey() {}

  /**
   * Returns the addresses without normalizing them, because the text identifies the service that
   * manages each.
   */
  public static List<String> read(
      Section root,
      RestApiSection restApi,
      Optional<PostgresSection> postgres,
      ClusterSection cluster,
      Findings findings) {
    var texts = root.oneOrMore(KEY);
    if (!texts.isEmpty() && postgres.isEmpty()) {
      root.problem(KEY, "Remove this key. A witness never has the virtual IP address.");
      return List.of();
    }
    var taken =
        Stream.concat(
                Stream.of(
                        restApi.connectAddress,
                        cluster.connectAddress,
                        postgres.flatMap(it -> it.connectAddress))
                    .flatMap(Optional::stream),
                cluster.members.values().stream())
            .map(Endpoint::host)
            .flatMap(it -> ListenAddress.literal(it).stream())
            .toList();
    var seen = new HashSet<InetAddress>();
    for (var text : texts) {
      var address = RoutingKeys.virtualIp(text);
      if (address.isEmpty()) {
        root.problem(
            KEY,
            "Specify a unicast IP address without a prefix length, such as '10.0.0.100' or"
                + " 'fd00::100', or a list of them.");
      } else if (!seen.add(address.get())) {
        root.problem(KEY, "Specify %s only once.".formatted(text));
      } else if (taken.contains(address.get())) {
        root.problem(KEY, "Choose an unused address. %s belongs to a member.".formatted(text));
      } else if (postgres
          .flatMap(it -> it.listen)
          .filter(it -> !RoutingKeys.covers(it.hosts(), text))
          .isPresent()) {
        findings.warn(
            "PostgreSQL does not accept connections on the virtual IP address %s. Use * in"
                    .formatted(text)
                + " postgresql.listen.");
      }
    }
    return texts;
  }
}
