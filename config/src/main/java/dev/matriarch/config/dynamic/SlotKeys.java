package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.settings.SlotSettings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads {@code slots}, {@code ignore_slots} and {@code manage_synchronized_standby_slots}. */
final class SlotKeys {
  private static final Pattern NAME = Pattern.compile("[a-z0-9_]{1,63}");
  private static final Set<String> TYPES = Set.of("physical", "logical");
  private static final Set<String> PROPERTIES = Set.of("name", "type", "database", "plugin");

  /** PostgreSQL truncates longer names. */
  private static final int NAME_BYTES_MAX = 63;

  private final SortedSet<String> physical = new TreeSet<>();
  private final SortedMap<String, SlotSettings.Logical> logical = new TreeMap<>();
  private final List<String> warnings;
  private final Map<String, String> unused;
  private final boolean useSlots;
  private final boolean isStandby;

  private SlotKeys(
      List<String> warnings, Map<String, String> unused, boolean useSlots, boolean isStandby) {
    this.warnings = warnings;
    this.unused = unused;
    this.useSlots = useSlots;
    this.isStandby = isStandby;
  }

  /** Whether {@code wal_level} suffices depends on the version, which the leader checks. */
  static SlotSettings read(
      DynamicValues root, boolean useSlots, List<String> warnings, Map<String, String> unused) {
    var keys = new SlotKeys(warnings, unused, useSlots, StandbyCluster.isIn(root.values()));
    for (var section : SlotSettings.SECTIONS) {
      if (section.equals("slots") || root.mentions(section)) {
        var slots = root.object(section);
        slots.values().forEach((name, value) -> keys.define(slots, String.valueOf(name), value));
      }
    }
    var manages =
        root.read("manage_synchronized_standby_slots", "none", "true or false", Quantity::truth);
    return new SlotSettings(
        keys.physical,
        keys.logical,
        keys.ignored(root),
        manages.orElse(true),
        manages.orElse(false),
        SlotSettings.Copying.NONE);
  }

  private void define(DynamicValues section, String name, @Nullable Object value) {
    var path = section.pathOf(name);
    Map<?, ?> definition = value instanceof Map<?, ?> map ? map : Map.of();
    var hasDecoding = definition.containsKey("database") || definition.containsKey("plugin");
    var type = text(definition, "type").orElse(hasDecoding ? "logical" : "physical");
    var other = isStandby ? "primary" : "standby";
    if (other.equals(definition.get("cluster_type"))) {
      unused.put(path, "it applies only to %s clusters".formatted(other));
    } else if (!NAME.matcher(name).matches()) {
      refuse(
          path,
          "a slot name must consist of at most 63 lower-case letters, digits and underscores");
    } else if (!TYPES.contains(type)) {
      refuse(path, "its type must be physical or logical");
    } else if (type.equals("physical")) {
      physical.add(name);
    } else {
      defineLogical(path, name, definition);
    }
  }

  private void defineLogical(String path, String name, Map<?, ?> definition) {
    var database = text(definition, "database").filter(SlotKeys::isName);
    var plugin = text(definition, "plugin").filter(SlotKeys::isName);
    if (database.isEmpty()) {
      refuse(path, "a logical slot requires the name of its database");
    } else if (plugin.isEmpty()) {
      refuse(path, "a logical slot requires the name of its plugin, for example pgoutput");
    } else if (!useSlots) {
      refuse(path, "a logical slot requires postgresql.use_slots: true");
    } else {
      var created = Boolean.TRUE.equals(definition.get(SlotSettings.CREATED));
      logical.put(name, new SlotSettings.Logical(database.get(), plugin.get(), created));
    }
  }

  private static boolean isName(String text) {
    return !text.isEmpty()
        && text.indexOf('\0') < 0
        && text.getBytes(StandardCharsets.UTF_8).length <= NAME_BYTES_MAX;
  }

  private List<SlotSettings.Ignored> ignored(DynamicValues root) {
    var key = "ignore_slots";
    root.known(key, "list");
    var value = root.value(key).orElse(List.of());
    if (!(value instanceof List<?> entries)) {
      refuse(root.pathOf(key), "it must be a list");
      return List.of();
    }
    var ignored = new ArrayList<SlotSettings.Ignored>();
    for (var entry : entries) {
      if (entry instanceof Map<?, ?> slot
          && PROPERTIES.stream().anyMatch(it -> text(slot, it).isPresent())
          && text(slot, "type").stream().allMatch(TYPES::contains)) {
        ignored.add(
            new SlotSettings.Ignored(
                text(slot, "name"),
                text(slot, "type").map("physical"::equals),
                text(slot, "database"),
                text(slot, "plugin")));
      } else {
        refuse(
            root.pathOf(key) + " entry " + entry,
            "it must have a name, a type (physical or logical), a database or a plugin");
      }
    }
    return List.copyOf(ignored);
  }

  private static Optional<String> text(Map<?, ?> definition, String key) {
    return Optional.ofNullable(definition.get(key))
        .filter(it -> !(it instanceof Map || it instanceof List))
        .map(String::valueOf);
  }

  private void refuse(String path, String why) {
    warnings.add("%s is ignored: %s".formatted(path, why));
  }
}
