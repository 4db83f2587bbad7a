package dev.matriarch.protocol.settings;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * How clients reach the primary, for all members whose own files do not say so.
 *
 * @param poolerSockets the paths of PgBouncer's Unix sockets
 * @param poolerDatabases the options of each entry of PgBouncer's {@code [databases]}. It has no
 *     entry for {@code none}, and is empty if the key is unset, which means all databases
 * @param poolPercent the part of {@code max_connections} for all pools together; zero for no limit
 */
public record RoutingSettings(
    List<String> virtualIps,
    List<String> poolerSockets,
    Optional<SortedMap<String, String>> poolerDatabases,
    int poolPercent) {
  public static final RoutingSettings NONE =
      new RoutingSettings(List.of(), List.of(), Optional.empty(), 0);
}
