package dev.matriarch.config.takeover;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.dynamic.RoutingKeys;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The defaults of a cluster that takes nothing over. They are written into its first dynamic
 * configuration, because in a stored one a missing {@code synchronous_mode} or {@code
 * synchronous_mode_strict} means off, and missing {@code pgbouncer.databases} mean all.
 */
final class BootstrapDefaults {
  private BootstrapDefaults() {}

  /** Leaves the settings of a witness, and of a member with existing data, as they are. */
  static Takeover withDefaults(AgentSettings settings) {
    if (!isNew(settings)) {
      return new Takeover.Begin(settings, List.of());
    }
    var dcs = withPools(settings);
    if (!dcs.containsKey(SynchronousKeys.MODE)) {
      if (!IncarnationName.canName(settings.name())) {
        return new Takeover.Unusable(
            "a new cluster has synchronous_mode: quorum, and the member name is '%s'. %s"
                .formatted(settings.name(), SynchronousKeys.BAD_NAME));
      }
      var quorum = new LinkedHashMap<>(dcs);
      quorum.put(SynchronousKeys.MODE, "quorum");
      dcs = settings.store().isPresent() ? quorum : SynchronousKeys.withLease(quorum);
    }
    return new Takeover.Begin(
        settings.with(settings.bootstrap().withDcs(withStrictness(settings, dcs))), List.of());
  }

  /**
   * A file does not tell which members are witnesses, nor with etcd how many members there are, so
   * the doubt favors the commits. With etcd in priority mode, strict mode would block a single
   * member, and the operator has to choose.
   */
  private static Map<String, Object> withStrictness(
      AgentSettings settings, Map<String, Object> dcs) {
    var mode = SynchronousKeys.policy(dcs).mode();
    var usesEtcd = settings.store().isPresent();
    if (mode == SyncMode.OFF || (usesEtcd && mode == SyncMode.PRIORITY)) {
      return dcs;
    }
    var strict = new LinkedHashMap<>(dcs);
    strict.putIfAbsent(
        SynchronousKeys.STRICT,
        usesEtcd
            ? Strictness.DEFAULT_TEXT
            : SynchronousKeys.strictFor(settings.cluster().members().size()));
    return strict;
  }

  /** A PgBouncer for which no database is named pools none. */
  private static Map<String, Object> withPools(AgentSettings settings) {
    var dcs = settings.bootstrap().dcs();
    var dynamic = DynamicSettingsReader.read(dcs).settings();
    var pooled = EffectiveRouting.of(settings, dynamic).pgBouncer().databases();
    if (dynamic.routing().poolerDatabases().isPresent() || !pooled.equals(Map.of("*", ""))) {
      return dcs;
    }
    var defaults =
        Map.of("databases", RoutingKeys.NO_DATABASES, "pool_percent", RoutingKeys.NEW_POOL_PERCENT);
    return MergePatch.apply(Map.of("pgbouncer", defaults), dcs);
  }

  private static boolean isNew(AgentSettings settings) {
    return settings.bootstrap().systemIdentifier().isEmpty()
        && !(settings.bootstrap().method() instanceof BootstrapMethod.FromBackup)
        && settings
            .postgresql()
            .filter(it -> Files.notExists(it.dataDir().resolve("PG_VERSION")))
            .isPresent();
  }
}
