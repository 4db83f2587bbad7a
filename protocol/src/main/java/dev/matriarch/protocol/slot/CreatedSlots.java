package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.settings.SlotSettings;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Records in the dynamic configuration which permanent logical slots have existed. The mark is part
 * of a slot's definition, so agents of every version and Patroni store it, and it is removed with
 * the definition.
 */
public final class CreatedSlots {
  private CreatedSlots() {}

  /**
   * The configured slots that are known to have existed. Under a leader that does not report all
   * its slots, such as Patroni, any may have.
   *
   * @param before the previous result
   */
  public static Set<String> seen(SlotView view, Set<String> before) {
    return view.settings().slots().logical().keySet().stream()
        .filter(name -> before.contains(name) || exists(view, name))
        .collect(Collectors.toSet());
  }

  private static boolean exists(SlotView view, String name) {
    if (view.leader().isPresent() && view.leaderSlots().map(it -> it.mayHide(name)).orElse(true)) {
      return true;
    }
    var slot =
        view.place() == SlotView.Place.PRIMARY
            ? view.find(name)
            : view.leaderSlots().flatMap(it -> it.find(name));
    return slot.filter(it -> !it.isPhysical() && it.isUsable()).isPresent();
  }

  /** The configured slots that have no mark although {@code exists}. */
  public static Set<String> unmarked(SlotSettings settings, Predicate<String> exists) {
    return settings.logical().entrySet().stream()
        .filter(it -> !it.getValue().created() && exists.test(it.getKey()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** The configuration with a mark in each of these slots that it defines. */
  public static Map<String, Object> marked(Map<String, Object> config, Set<String> names) {
    var result = new LinkedHashMap<>(config);
    for (var key : SlotSettings.SECTIONS) {
      if (config.get(key) instanceof Map<?, ?> section) {
        var slots = new LinkedHashMap<Object, Object>(section);
        for (var name : names) {
          if (section.get(name) instanceof Map<?, ?> slot) {
            var definition = new LinkedHashMap<Object, Object>(slot);
            definition.put(SlotSettings.CREATED, true);
            slots.put(name, definition);
          }
        }
        result.put(key, slots);
      }
    }
    return result;
  }
}
