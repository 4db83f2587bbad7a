package dev.matriarch.config.takeover;

import dev.matriarch.config.dynamic.BareSlots;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveParameters;
import dev.matriarch.config.dynamic.PatroniNumbers;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.SyncMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The dynamic configuration of a Patroni cluster, as found on disk.
 *
 * @param day when it was written
 */
record PatroniCopy(Path file, String day, Map<String, @Nullable Object> json) {

  private static final int SHOWN_MAX = 80;

  /** Replaces {@code bootstrap.dcs} with this configuration. */
  Takeover over(AgentSettings settings) {
    var stored = BareSlots.restored(section(json), it -> BareSlots.names(json.get(it)));
    var paused = Mode.of(stored).isPaused();
    var copy = Mode.resumed(stored);
    var reading = DynamicSettingsReader.read(copy);
    var problem = problem(copy, settings, reading.settings());
    if (problem.isPresent()) {
      return new Takeover.Unusable(
          "%s: %s Correct it there, or move the file away to use bootstrap.dcs instead."
              .formatted(file, problem.get()));
    }
    var bootstrap = settings.bootstrap();
    // With etcd, Patroni members may share the cluster, so Patroni's defaults apply.
    var inForce =
        DynamicSettingsReader.withoutLocal(
            settings.store().isPresent() ? PatroniNumbers.plain(copy) : copy);
    var notes = new ArrayList<String>();
    notes.add(
        ("%s contains Patroni's dynamic configuration as of %s: if this member bootstraps the"
                + " cluster, that configuration is used instead of bootstrap.dcs")
            .formatted(file, day));
    notes.addAll(differences(inForce, bootstrap.dcs(), reading.unused().keySet()));
    if (paused) {
      notes.add(note("pause is not carried over: the agents manage the cluster immediately"));
    }
    reading.warnings().forEach(it -> notes.add(note(it)));
    reading.unused().forEach((key, why) -> notes.add(note(key + " has no effect: " + why)));
    var others = parameterWarnings(DynamicSettingsReader.read(bootstrap.dcs()), settings);
    parameterWarnings(reading, settings).stream()
        .filter(it -> !others.contains(it))
        .forEach(it -> notes.add(note(it)));
    return new Takeover.Begin(settings.with(bootstrap.withDcs(inForce)), notes);
  }

  /** Finds a setting that could cause data loss or split brain if it were misinterpreted. */
  private static Optional<String> problem(
      Map<String, Object> copy, AgentSettings settings, DynamicSettings read) {

    if (read.synchronous().mode() != SyncMode.OFF && !IncarnationName.canName(settings.name())) {
      return Optional.of(
          "The file enables synchronous_mode, and the member name is '%s'. %s"
              .formatted(settings.name(), SynchronousKeys.BAD_NAME));
    }
    return SynchronousKeys.problems(copy).entrySet().stream()
        .findFirst()
        .map(it -> "%s is '%s'. %s".formatted(it.getKey(), copy.get(it.getKey()), it.getValue()));
  }

  private static List<String> parameterWarnings(
      DynamicSettingsReader.Reading reading, AgentSettings settings) {
    return settings
        .postgresql()
        .map(local -> EffectiveParameters.warnings(reading.settings(), local))
        .orElseGet(List::of);
  }

  private static String note(String sentence) {
    return Takeover.FILE + ": " + sentence;
  }

  /**
   * @param unused ignored keys, whose differences are not reported
   */
  private static List<String> differences(
      Map<String, Object> inForce, Map<String, Object> file, Set<String> unused) {
    var here = new TreeMap<String, Object>();
    leaves("", inForce, here);
    var there = new TreeMap<String, Object>();
    leaves("", file, there);
    var notes = new ArrayList<String>();
    var all = new TreeMap<>(there);
    all.putAll(here);
    all.keySet().removeIf(path -> unused.stream().anyMatch(path::startsWith));
    for (var path : all.keySet()) {
      var one = Optional.ofNullable(here.get(path));
      var other = Optional.ofNullable(there.get(path));
      if (!one.map(PatroniCopy::plain).equals(other.map(PatroniCopy::plain))) {
        notes.add(
            note(
                "%s is %s, but in bootstrap.dcs it is %s"
                    .formatted(path, shown(path, one), shown(path, other))));
      }
    }
    return notes;
  }

  private static void leaves(String path, Map<?, ?> section, Map<String, Object> leaves) {
    section.forEach((key, value) -> {
      var below = path.isEmpty() ? String.valueOf(key) : path + "." + key;
      if (value instanceof Map<?, ?> map) {
        leaves(below, map, leaves);
      } else if (value != null) {
        leaves.put(below, value);
      }
    });
  }

  /** {@code on}, {@code "true"} and {@code true} are the same. */
  private static Object plain(Object json) {
    var isWord = json instanceof Boolean || (json instanceof String text && !text.matches("[01]"));
    var truth = isWord ? Quantity.truth(json) : Optional.<Boolean>empty();
    return truth.<Object>map(it -> it).or(() -> Quantity.parameter(json)).orElse(json);
  }

  private static String shown(String path, Optional<Object> json) {
    if (json.isEmpty()) {
      return "not set";
    }
    if (Findings.isSecret(path)) {
      return Problem.HIDDEN;
    }
    var text = Quantity.parameter(json.get()).orElseGet(() -> json.get().toString());
    return "'" + (text.length() > SHOWN_MAX ? text.substring(0, SHOWN_MAX) + "…" : text) + "'";
  }

  /** Drops null keys and list entries, which Patroni treats as absent. */
  private static Map<String, Object> section(Map<?, ? extends @Nullable Object> json) {
    var section = new LinkedHashMap<String, Object>();
    json.forEach(
        (key, value) -> valued(value).ifPresent(it -> section.put(String.valueOf(key), it)));
    return section;
  }

  private static Optional<Object> valued(@Nullable Object json) {
    return switch (json) {
      case null -> Optional.empty();
      case Map<?, ?> map -> Optional.of(section(map));
      case List<?> list -> Optional.of(list.stream().flatMap(it -> valued(it).stream()).toList());
      default -> Optional.of(json);
    };
  }
}
