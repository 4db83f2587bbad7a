package dev.matriarch.protocol.settings;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;

/**
 * How clients reach the primary, for all members whose own files do not say so.
 *
 * @param poolerSockets the paths of PgBouncer's Unix sockets
 * @param poolerDatabases the options of each entry of PgBouncer's {@code [databases]}
 */
public record RoutingSettings(
    List<String> virtualIps,
    List<String> poolerSockets,
    SortedMap<String, String> poolerDatabases) {
  public static final RoutingSettings NONE =
      new RoutingSettings(List.of(), List.of(), Collections.emptySortedMap());
}
