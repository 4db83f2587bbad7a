package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.DynamicValues;
import dev.matriarch.config.dynamic.MergePatch;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.BootstrapSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Origins;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.protocol.mode.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * No key is accepted and then dropped in silence: its value reaches the typed settings, or a
 * warning says that it has no effect. {@code UnreadSettingsTest} follows the settings from there.
 */
class UnreadKeysTest {
  private static final Path ALL = Path.of("src/test/resources/patroni-keys.yml").toAbsolutePath();

  /** Sections that the list of Patroni's keys leaves empty. */
  private static final String MORE =
      """
      bootstrap:
        method: restore
        dcs: {prewarm: true, standby_cluster: {host: a}, backup: {stanza: a, repository: 's3://abc'}}
        restore: {command: a, no_params: false, keep_existing_recovery_conf: false}
      postgresql:
        create_replica_methods: [script, older]
        older: {command: b, no_master: false}
        script: {command: a, no_params: false, no_leader: false, keep_data: false}
      """;

  /** Without the keys that would hide their older names. */
  private static final String OF_ETCD =
      """
      scope: a
      name: b
      restapi: {listen: 10.0.0.1}
      etcd3: {host: 10.0.1.1, srv: c, username: d, password: e, cert: FILE}
      postgresql: {listen: 10.0.0.1, data_dir: /f, authentication: {replication: {username: g}}}
      """;

  /** Each key accepts at least one of these values. */
  private static final List<Object> VALUES =
      List.of(
          true,
          false,
          7,
          "7MB",
          "other",
          "/other/place",
          "10.0.0.1:7",
          "stay",
          "json",
          "off",
          "testing",
          "DEBUG",
          "ProductOnly",
          "optional",
          "require",
          "https",
          "https://10.0.0.1:7",
          0.1,
          ALL.resolveSibling("good/minimal.yml").toString(),
          List.of("other"),
          Map.of("other", "DEBUG"),
          Map.of("restore_command", "other"),
          Map.of("on_start", "other"),
          "10.0.0.99",
          "/.s.PGSQL.7",
          Map.of("other", "pool_size=7"));

  private final Map<Map<String, Object>, List<Object>> unchanged = new HashMap<>();

  @Test
  void everyKeyChangesTheSettingsOrIsReportedAsWithoutEffect() throws IOException {
    var files = List.of(MergePatch.apply(yaml(Files.readString(ALL)), yaml(MORE)), yaml(OF_ETCD));
    var keys = new TreeSet<String>();
    for (var file : files) {
      leaves("", file, keys);
      var findings = new Findings();
      var root = YamlDocument.parse(json(file), findings).orElseThrow();
      assertThat(SettingsLoader.settings(new Section("", root, findings), findings))
          .as("%s", findings.problems())
          .isPresent();
      keys.addAll(findings.kinds().keySet());
    }
    var dynamic = new DynamicValues("", Map.of(), new ArrayList<>());
    DynamicSettingsReader.read(dynamic, new ArrayList<>());
    dynamic.kinds().keySet().forEach(it -> keys.add("bootstrap.dcs." + it));
    assertThat(keys).hasSizeGreaterThan(200);

    assertThat(keys)
        .filteredOn(key -> keys.stream().noneMatch(it -> it.startsWith(key + ".")))
        .filteredOn(key -> !key.startsWith("ctl.")) // the commands read these
        .filteredOn(key -> !key.endsWith(DynamicSettingsReader.ACKNOWLEDGED)) // and this
        .filteredOn(key -> !key.endsWith(Mode.LEADER_KEY)) // the mode reads it
        .filteredOn(key -> !key.endsWith(Mode.HAND_BACK_KEY)) // and this
        .filteredOn(key -> files.stream().noneMatch(it -> isRead(it, key)))
        .isEmpty();
  }

  /**
   * Whether the key has an effect or is reported as ignored. A key that rejects every other value,
   * as {@code name} does, counts too.
   */
  private boolean isRead(Map<String, Object> file, String key) {
    var before =
        unchanged.computeIfAbsent(
            file, it -> typed(Loading.loaded(SettingsLoader.parse(json(it))).settings()));
    var isEverAccepted = false;
    for (var value : VALUES) {
      var changed = MergePatch.apply(file, patch(key, value));
      if (!changed.equals(file)
          && SettingsLoader.parse(json(changed))
              instanceof SettingsResult.Loaded(var settings, var warnings)) {
        if (!typed(settings).equals(before)
            || settings.unused().containsKey(key)
            || warnings.stream().anyMatch(it -> it.startsWith(key + " has no effect"))) {
          return true;
        }
        isEverAccepted = true;
      }
    }
    return !isEverAccepted;
  }

  /** {@code bootstrap.dcs} is kept as it is written, whether its keys are read or not. */
  private static List<Object> typed(AgentSettings settings) {
    var it = settings.bootstrap();
    return List.of(
        settings.with(
            new BootstrapSettings(
                Map.of(), it.initdb(), it.pgHba(), it.method(), it.systemIdentifier())),
        DynamicSettingsReader.read(it.dcs()).settings());
  }

  private static Map<String, Object> patch(String key, Object value) {
    var parts = key.split("\\.", 2);
    return Map.of(parts[0], parts.length == 1 ? value : patch(parts[1], value));
  }

  private static void leaves(String path, Object value, Set<String> keys) {
    if (value instanceof Map<?, ?> section && !section.isEmpty()) {
      section.forEach((key, below) -> leaves(Origins.below(path, key.toString()), below, keys));
    } else {
      keys.add(path);
    }
  }

  private static Map<String, Object> yaml(String text) {
    return YamlDocument.parse(text.replace("FILE", ALL.toString()), new Findings())
        .orElseThrow()
        .object();
  }

  private static String json(Map<String, Object> file) {
    return SettingsChange.text(file);
  }
}
