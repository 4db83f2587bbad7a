package dev.matriarch.config.dynamic;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.yaml.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The size of something that agents send to each other.
 *
 * @param bytes as compact JSON
 * @param values scalars, lists and sections: a short number takes more bytes on the wire
 */
public record JsonSize(int bytes, int values) {
  public static final JsonSize SETTINGS = new JsonSize(Limits.SETTINGS_BYTES, Limits.VALUES);
  public static final JsonSize TAGS = new JsonSize(Limits.TAGS_BYTES, Limits.VALUES);

  public static JsonSize of(Map<String, Object> json) {
    var values = 0;
    var rest = new ArrayList<@Nullable Object>(List.of(json));
    for (; !rest.isEmpty(); values++) {
      var next = rest.removeLast();
      if (next instanceof Map<?, ?> section) {
        rest.addAll(section.values());
      } else if (next instanceof List<?> list) {
        rest.addAll(list);
      }
    }
    return new JsonSize(SettingsChange.text(json).getBytes(UTF_8).length, values);
  }

  /** Describes which limit is exceeded, as the end of a sentence; empty if none is. */
  public Optional<String> beyond(JsonSize limit) {
    if (bytes > limit.bytes) {
      return Optional.of("%d bytes as JSON, and the limit is %d".formatted(bytes, limit.bytes));
    }
    return values > limit.values
        ? Optional.of("%d values, and the limit is %d".formatted(values, limit.values))
        : Optional.empty();
  }
}
