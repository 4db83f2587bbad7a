package dev.matriarch.config.takeover;

import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.protocol.sync.IncarnationName;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * The defaults of a cluster that takes nothing over. They are written into its first dynamic
 * configuration, because Patroni and older agents read a missing {@code synchronous_mode} as off.
 */
final class BootstrapDefaults {
  private BootstrapDefaults() {}

  /** Leaves the settings of a witness, and of a member with existing data, as they are. */
  static Takeover withDefaults(AgentSettings settings) {
    if (!isNew(settings) || settings.bootstrap().dcs().containsKey(SynchronousKeys.MODE)) {
      return new Takeover.Begin(settings, List.of());
    }
    if (!IncarnationName.canName(settings.name())) {
      return new Takeover.Unusable(
          "a new cluster has synchronous_mode: quorum, and the member name is '%s'. %s"
              .formatted(settings.name(), SynchronousKeys.BAD_NAME));
    }
    var dcs = new LinkedHashMap<>(settings.bootstrap().dcs());
    dcs.put(SynchronousKeys.MODE, "quorum");
    var written = settings.store().isPresent() ? dcs : SynchronousKeys.withLease(dcs);
    return new Takeover.Begin(settings.with(settings.bootstrap().withDcs(written)), List.of());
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
