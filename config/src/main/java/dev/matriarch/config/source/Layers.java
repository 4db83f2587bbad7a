package dev.matriarch.config.source;

import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import java.util.LinkedHashMap;

/** Merges configuration sources. */
final class Layers {
  private Layers() {}

  /**
   * Merges sections recursively. Any other value in {@code upper} replaces that in {@code lower},
   * and null removes the key.
   */
  static Mapping over(Mapping lower, Mapping upper) {
    var result = new LinkedHashMap<String, YamlValue>(lower.entries());
    upper
        .entries()
        .forEach((key, value) -> {
          if (value instanceof Nothing) {
            result.remove(key);
          } else {
            result.merge(
                key,
                value,
                (before, next) ->
                    before instanceof Mapping below && next instanceof Mapping above
                        ? over(below, above)
                        : next);
          }
        });
    return new Mapping(result, lower.line());
  }
}
