package dev.matriarch.config.section;

import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.JsonSize;
import dev.matriarch.config.dynamic.PatroniNumbers;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.settings.BootstrapSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads {@code bootstrap}: how a new cluster is made. */
public final class BootstrapSection {
  private static final Set<String> INITDB_OF_AGENT =
      Set.of("pgdata", "nosync", "pwfile", "sync-only", "version");

  /** A {@code ttl} this long is typical of files written for an external DCS. */
  private static final Duration LONG_TTL = Duration.ofSeconds(10);

  private final BootstrapSettings settings;
  private final DynamicSettings dynamic;

  /**
   * Reads the section.
   *
   * @param dataDir PostgreSQL's data directory; if it contains data, no cluster is bootstrapped
   * @param withPatroni whether Patroni members may share the dynamic configuration
   */
  public BootstrapSection(
      Section root, Optional<Path> dataDir, boolean withPatroni, Findings findings) {
    var section = root.sectionOrEmpty("bootstrap");
    var dcs = section.sectionOrEmpty("dcs");
    var given =
        BareSlots.restored(
            dcs.object(),
            it ->
                dcs.at(it).orElse(null) instanceof YamlValue.Mapping(var slots, _)
                    ? slots.keySet()
                    : List.of());
    var written = withPatroni ? PatroniNumbers.plain(given) : SynchronousKeys.withLease(given);
    var reading = DynamicSettingsReader.read(written);
    var path = section.pathOf("dcs") + ".";
    reading.warnings().forEach(warning -> findings.warn(path + warning));
    reading.unused().entrySet().stream()
        // Patroni members still need these keys.
        .filter(it -> !withPatroni || !it.getValue().equals(IgnoredKeys.NEEDLESS))
        .forEach(it -> findings.unused(path + it.getKey(), it.getValue()));
    dynamic = reading.settings();
    var hasData = dataDir.filter(dir -> Files.exists(dir.resolve("PG_VERSION"))).isPresent();
    if (!withPatroni
        && (hasData || written.containsKey(SynchronousKeys.MODE))
        && dynamic.synchronous().mode() == SyncMode.OFF
        && dynamic.ttl().compareTo(LONG_TTL) >= 0) {
      findings.warn(
          ("%sttl is %s: without synchronous_mode, a failover starts only after this time. A ttl"
                  + " of 5 s is sufficient.")
              .formatted(path, Quantity.shown(dynamic.ttl())));
    }
    SynchronousKeys.problems(written).forEach(dcs::problem);
    if (written.get(StandbyCluster.KEY) instanceof Map<?, ?> source
        && !source.isEmpty()
        && dynamic.standbyCluster().isEmpty()) {
      dcs.problem(
          StandbyCluster.KEY,
          "Specify the source's host or restore_command. Otherwise this cluster would run its own"
              + " primary.");
    }
    JsonSize.of(written)
        .beyond(JsonSize.SETTINGS)
        .ifPresent(
            it -> findings.suspicious(section.pathOf("dcs"), "", "The section has " + it + ".", 0));

    settings =
        new BootstrapSettings(
            DynamicSettingsReader.withoutLocal(written),
            initdb(section, findings),
            section.lines("pg_hba"),
            new BootstrapMethodKeys(section, hasData, hasArchive(root), findings).read(),
            systemIdentifier(section));
    roles(section, findings);
    // ScriptKeys reads these.
    List.of("post_bootstrap", "post_init").forEach(section::mentions);
    section.finish(IgnoredKeys.BOOTSTRAP);
  }

  public BootstrapSettings settings() {
    return settings;
  }

  public DynamicSettings dynamic() {
    return dynamic;
  }

  private static Optional<String> systemIdentifier(Section section) {
    var written = section.text("system_identifier");
    if (written.filter(it -> !it.matches("[1-9]\\d{0,19}")).isPresent()) {
      section.problem(
          "system_identifier",
          "Specify the database system identifier that pg_controldata prints.");
    }
    return written;
  }

  private static List<String> initdb(Section section, Findings findings) {
    var result = new ArrayList<String>();
    section
        .options("initdb")
        .forEach((option, values) -> {
          if (INITDB_OF_AGENT.contains(option)) {
            findings.warn(
                "bootstrap.initdb.%s is ignored: the agent sets this option".formatted(option));
          } else {
            values.forEach(it -> result.add(it.isEmpty() ? option : option + "=" + it));
          }
        });
    return List.copyOf(result);
  }

  private boolean hasArchive(Section root) {
    return dynamic.parameters().containsKey("restore_command")
        || Stream.of("recovery_conf", "parameters")
            .anyMatch(it -> root.at("postgresql.%s.restore_command".formatted(it)).isPresent());
  }

  /** Detects roles that belong under {@code users} but are not indented. */
  private static void roles(Section section, Findings findings) {
    var values = section.object();
    for (var key : section.keys()) {
      if (values.get(key) instanceof Map<?, ?> role && role.containsKey("password")) {
        section.mentions(key);
        findings.unused(section.pathOf(key), IgnoredKeys.NO_ROLES);
      }
    }
  }
}
