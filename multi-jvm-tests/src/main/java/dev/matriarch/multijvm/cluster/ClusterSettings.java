package dev.matriarch.multijvm.cluster;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a test overrides in {@code bootstrap.dcs} of the shipped example. Values are YAML.
 *
 * @param dynamic without {@code postgresql}
 * @param parameters of PostgreSQL
 */
public record ClusterSettings(
    SortedMap<String, String> dynamic, SortedMap<String, String> parameters) {
  private static final String PARAMETER = "postgresql.parameters.";

  public ClusterSettings {
    dynamic = Collections.unmodifiableSortedMap(new TreeMap<>(dynamic));
    parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
  }

  /** No override: the example, with the default timing of the agent. */
  public static ClusterSettings defaults() {
    return new ClusterSettings(new TreeMap<>(), new TreeMap<>());
  }

  /**
   * Asynchronous replication without strict mode, fast failure detection, and servers that need
   * little memory and disk.
   *
   * @param lease the {@code ttl}, in whole seconds
   */
  public static ClusterSettings small(Duration lease) {
    return new ClusterSettings(
        new TreeMap<>(
            Map.of(
                "ttl",
                Long.toString(lease.toSeconds()),
                "loop_wait",
                "1",
                "suspicion",
                "0.5",
                "synchronous_mode",
                "false",
                "synchronous_mode_strict",
                "false")),
        new TreeMap<>(
            Map.of(
                "max_connections", "30",
                "shared_buffers", "16MB",
                "wal_keep_size", "32MB",
                "max_wal_size", "64MB")));
  }

  /**
   * Sets one key.
   *
   * @param key a key of the dynamic configuration, or {@code postgresql.parameters.NAME}
   */
  public ClusterSettings with(String key, String value) {
    var changed = new TreeMap<>(key.startsWith(PARAMETER) ? parameters : dynamic);
    changed.put(key.startsWith(PARAMETER) ? key.substring(PARAMETER.length()) : key, value);
    return key.startsWith(PARAMETER)
        ? new ClusterSettings(dynamic, changed)
        : new ClusterSettings(changed, parameters);
  }

  /** As {@link #with(String, String)}, for several keys. */
  public ClusterSettings with(Map<String, String> changes) {
    var settings = this;
    for (var change : changes.entrySet()) {
      settings = settings.with(change.getKey(), change.getValue());
    }
    return settings;
  }

  /** The value of a top-level key in the shipped example. */
  public static String shipped(String key) {
    return Example.before(Example.after("\n" + Example.dcs(), "\n" + key + ": "), "\n");
  }

  /** Why {@link #with(Map)} cannot apply these changes. Agents would only warn of such a key. */
  public static Optional<String> problem(Map<String, String> changes) {
    return changes.keySet().stream()
        .filter(it -> it.contains(".") && !it.startsWith(PARAMETER))
        .findFirst()
        .map(it -> "%s: only top-level keys and %sNAME can be set".formatted(it, PARAMETER));
  }

  /** The example's {@code bootstrap.dcs} with these overrides; YAML, not indented. */
  public String text() {
    var text = new StringBuilder();
    dynamic.forEach((key, value) -> text.append("%s: %s%n".formatted(key, value)));
    for (var line : Example.dcs().lines().toList()) {
      if (!dynamic.containsKey(line.replaceFirst(":.*", ""))) {
        text.append(line).append('\n');
      }
      if (line.equals("postgresql:") && !parameters.isEmpty()) {
        text.append("  parameters:\n");
        parameters.forEach((name, value) -> text.append("    %s: %s%n".formatted(name, value)));
      }
    }
    return text.toString();
  }
}
