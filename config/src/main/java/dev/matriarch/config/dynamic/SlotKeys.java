package dev.matriarch.config.dynamic;

import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** Reads {@code slots}: those that are kept for others than members. */
final class SlotKeys {
  private static final List<String> OLDER =
      List.of("permanent_slots", "permanent_replication_slots");

  private SlotKeys() {}

  /** The names of the physical ones. */
  static SortedSet<String> read(
      DynamicValues root, List<String> warnings, Map<String, String> unused) {
    var names = new TreeSet<String>();
    read(root, "slots", names, warnings, unused);
    OLDER.stream().filter(root::mentions).forEach(key -> read(root, key, names, warnings, unused));
    return names;
  }

  private static void read(
      DynamicValues root,
      String key,
      SortedSet<String> names,
      List<String> warnings,
      Map<String, String> unused) {
    root.object(key)
        .values()
        .forEach((name, value) -> {
          var slot = String.valueOf(name);
          var path = root.pathOf(key) + "." + slot;
          var says = value instanceof Map<?, ?> map ? map : Map.of();
          if (isLogical(says)) {
            unused.put(
                path,
                "only physical slots are managed; a logical slot must be created by its"
                    + " subscriber");
          } else if ("standby".equals(says.get("cluster_type"))) {
            unused.put(path, "it applies only to standby clusters");
          } else if (slot.matches("[a-z0-9_]{1,63}")) {
            names.add(slot);
          } else {
            warnings.add(
                ("%s is ignored: a slot name must consist of at most 63 lower-case letters,"
                        + " digits and underscores")
                    .formatted(path));
          }
        });
  }

  private static boolean isLogical(Map<?, ?> says) {
    return "logical".equals(says.get("type"))
        || (!says.containsKey("type")
            && says.containsKey("database")
            && says.containsKey("plugin"));
  }
}
