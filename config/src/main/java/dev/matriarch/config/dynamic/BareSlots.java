package dev.matriarch.config.dynamic;

import dev.matriarch.protocol.settings.SlotSettings;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * In Patroni, a permanent slot without a value is a physical slot. Any other key without a value
 * counts as absent, and the stored configuration has no nulls, so such a slot is spelled out.
 */
public final class BareSlots {
  private BareSlots() {}

  /**
   * Adds the slots that were lost with the nulls.
   *
   * @param written the names in a section of slots, as the source has them
   */
  public static Map<String, Object> restored(
      Map<String, Object> config, Function<String, Collection<?>> written) {
    var result = new LinkedHashMap<>(config);
    for (var section : SlotSettings.SECTIONS) {
      if (config.get(section) instanceof Map<?, ?> defined) {
        var slots = new LinkedHashMap<Object, Object>(defined);
        written.apply(section).forEach(it -> slots.putIfAbsent(it, Map.of("type", "physical")));
        result.put(section, slots);
      }
    }
    return result;
  }

  /**
   * Applies a merge patch to a dynamic configuration. As in Patroni, a null removes a slot only if
   * the section of slots exists.
   */
  public static Map<String, Object> patched(
      Map<String, Object> config, Map<String, ? extends @Nullable Object> patch) {
    return restored(
        MergePatch.apply(config, patch),
        section -> config.get(section) instanceof Map ? List.of() : names(patch.get(section)));
  }

  /** The keys of a section, which may be missing. */
  public static Collection<?> names(@Nullable Object section) {
    return section instanceof Map<?, ?> slots ? slots.keySet() : List.of();
  }
}
