package dev.matriarch.config.yaml;

import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The origin of each value in a configuration that was merged from several sources. */
public final class Origins {
  private final Map<String, Origin> byPath = new HashMap<>();

  /** Records the origin of a value and its children. An existing section keeps its origin. */
  public void put(String path, YamlValue value, Origin origin) {
    if (value instanceof Mapping(var entries, _)) {
      if (!path.isEmpty()) {
        byPath.putIfAbsent(path, origin);
      }
      entries.forEach((key, below) -> put(below(path, key), below, origin));
    } else {
      byPath.put(path, origin);
    }
  }

  public static String below(String path, String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  /** The origin recorded for exactly this path. */
  public Optional<Origin> exactly(String path) {
    return Optional.ofNullable(byPath.get(path));
  }

  /** The origin of the value, or else of the nearest enclosing section. */
  Optional<Origin> of(String path) {
    for (var at = path; !at.isEmpty(); at = at.substring(0, Math.max(0, at.lastIndexOf('.')))) {
      if (byPath.containsKey(at)) {
        return exactly(at);
      }
    }
    return Optional.empty();
  }
}
