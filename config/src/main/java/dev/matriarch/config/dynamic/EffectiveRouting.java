package dev.matriarch.config.dynamic;

import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PgBouncerSettings;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.RoutingSettings;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The virtual IP addresses and the PgBouncer of one member: its file's, or else the cluster's. */
public final class EffectiveRouting {
  private static final SortedMap<String, String> ALL_DATABASES =
      Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("*", "")));

  private EffectiveRouting() {}

  /** The member's settings, completed from the dynamic configuration. */
  public static AgentSettings of(AgentSettings own, DynamicSettings dynamic) {
    var shared = dynamic.routing();
    if (own.postgresql().isEmpty() || shared.equals(RoutingSettings.NONE)) {
      return own;
    }
    return new AgentSettings(
        own.name(),
        own.scope(),
        own.cluster(),
        own.store(),
        own.restApi(),
        own.postgresql(),
        own.bootstrap(),
        own.scripts(),
        own.tags(),
        own.watchdog(),
        pgBouncer(own.pgBouncer(), shared),
        own.virtualIps().isEmpty() ? shared.virtualIps() : own.virtualIps(),
        own.log(),
        own.unused());
  }

  private static PgBouncerSettings pgBouncer(PgBouncerSettings own, RoutingSettings shared) {
    var sockets =
        own.sockets().isEmpty()
            ? shared.poolerSockets().stream().map(it -> Path.of(it).normalize()).toList()
            : own.sockets();
    var databases =
        Optional.of(own.databases())
            .filter(it -> !it.isEmpty() && !it.equals(ALL_DATABASES))
            .or(shared::poolerDatabases)
            .orElse(ALL_DATABASES);
    return sockets.isEmpty() ? PgBouncerSettings.NONE : new PgBouncerSettings(sockets, databases);
  }
}
