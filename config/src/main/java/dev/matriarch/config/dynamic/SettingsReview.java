package dev.matriarch.config.dynamic;

import dev.matriarch.protocol.mode.Mode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Validates a change of the dynamic configuration. Only new problems are reported, so that an
 * existing error does not block an unrelated change.
 */
public final class SettingsReview {
  /**
   * The part of a warning that names the fallback value. It does not apply to a rejected change.
   */
  private static final Pattern FALLBACK = Pattern.compile(": [^:]* is used instead[^:]*$");

  private static final Set<String> OF_ETCD = Set.of("failsafe_mode", "retry_timeout");

  private SettingsReview() {}

  /** Why the change is refused, a sentence each. */
  public static List<String> mistakes(Map<String, Object> before, Map<String, Object> after) {
    var size = size(after);
    var excess = size.beyond(JsonSize.SETTINGS).filter(_ -> size.beyond(size(before)).isPresent());
    if (excess.isPresent()) {
      return List.of("the dynamic configuration would have " + excess.get());
    }
    var old = new HashSet<>(warnings(before));
    return warnings(after).stream()
        .filter(it -> !old.contains(it))
        .map(it -> FALLBACK.matcher(it).replaceFirst(""))
        .map(it -> it.replaceFirst(" is ignored: ", " is not accepted: "))
        .toList();
  }

  /**
   * Why a whole configuration must not replace {@code before}, a sentence each. A script's file
   * that predates a safety key would otherwise turn it off.
   */
  static List<String> omissions(Map<String, Object> before, Map<String, Object> after) {
    var inForce = DynamicSettingsReader.read(before).settings();
    return Stream.concat(
            SynchronousKeys.enabledKeys(inForce.synchronous()).stream(),
            inForce.security().enabledKeys().stream())
        .filter(it -> at(after, it).isEmpty())
        .map(it ->
            "%s is %s now, and missing in the new configuration. Write that value to keep it, or another to change it."
                .formatted(it, at(before, it).orElseThrow()))
        .toList();
  }

  /** The size without {@code pause}, so that a cluster at the size limit can still be paused. */
  private static JsonSize size(Map<String, Object> config) {
    var counted = new LinkedHashMap<>(config);
    counted.remove(Mode.PAUSE_KEY, true);
    return JsonSize.of(counted);
  }

  private static List<String> warnings(Map<String, Object> config) {
    var own = new LinkedHashMap<>(config);
    own.keySet().removeAll(DynamicSettingsReader.foreignKeys(config));
    var reading = DynamicSettingsReader.read(own);
    return Stream.of(reading.warnings(), EffectiveParameters.warnings(reading.settings()))
        .flatMap(List::stream)
        .toList();
  }

  /** The keys of other tools that the change sets. */
  public static List<String> foreignKeys(Map<String, Object> before, Map<String, Object> after) {
    return DynamicSettingsReader.foreignKeys(after).stream()
        .filter(it -> !Objects.equals(before.get(it), after.get(it)))
        .toList();
  }

  /**
   * What the change stores without any effect, a sentence each.
   *
   * @param usesEtcd asked only if the answer matters
   */
  public static List<String> withoutEffect(
      Map<String, Object> before, Map<String, Object> after, BooleanSupplier usesEtcd) {
    var notes = new ArrayList<String>();
    foreignKeys(before, after)
        .forEach(it -> notes.add(it + " is not a known key: it is stored, and has no effect"));
    DynamicSettingsReader.read(after)
        .unused()
        .forEach((path, why) -> {
          if (at(before, path).equals(at(after, path))) {
            return;
          }
          if (!OF_ETCD.contains(path)) {
            notes.add(path + " has no effect: " + why);
          } else if (!usesEtcd.getAsBoolean()) {
            notes.add(path + " has no effect: this cluster does not use etcd");
          }
        });
    return notes;
  }

  private static Optional<Object> at(Map<String, Object> config, String path) {
    Optional<Object> value = Optional.of(config);
    for (var key : path.split("\\.", -1)) {
      value = value.map(it -> it instanceof Map<?, ?> section ? section.get(key) : null);
    }
    return value;
  }
}
