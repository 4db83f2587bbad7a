package dev.matriarch.config.dynamic;

import dev.matriarch.config.yaml.CommandWords;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.NearestKey;
import dev.matriarch.config.yaml.Quantity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * One object of the dynamic configuration, read key by key. An invalid value is replaced, with a
 * warning, so that it cannot stop a running cluster.
 */
public final class DynamicValues {
  private final String path;
  private final Map<?, ?> values;
  private final List<String> warnings;
  private final Set<String> known = new LinkedHashSet<>();
  private final SortedMap<String, String> kinds;

  public DynamicValues(String path, Map<?, ?> values, List<String> warnings) {
    this(path, values, warnings, new TreeMap<>());
  }

  private DynamicValues(
      String path, Map<?, ?> values, List<String> warnings, SortedMap<String, String> kinds) {
    this.path = path;
    this.values = values;
    this.warnings = warnings;
    this.kinds = kinds;
  }

  String pathOf(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  /** As {@link Findings#asked}. */
  void known(String key, String kind) {
    known.add(key);
    kinds.merge(pathOf(key), kind, (before, latest) -> latest.isEmpty() ? before : latest);
  }

  /** As {@link Findings#kinds}, of this object and those below it. */
  public SortedMap<String, String> kinds() {
    return Collections.unmodifiableSortedMap(kinds);
  }

  Optional<Object> value(String key) {
    known(key, "");
    return Optional.ofNullable(values.get(key));
  }

  Map<?, ?> values() {
    return values;
  }

  /** Marks the key as known, and returns whether it is present, with or without a value. */
  boolean mentions(String key) {
    known.add(key);
    return values.containsKey(key);
  }

  /** Reads a command as program and arguments. An empty string counts as unset. */
  Optional<List<String>> words(String key) {
    var none = "".equals(String.valueOf(values.get(key)).strip());
    return none
        ? Optional.empty()
        : read(
            key,
            "none",
            "a program with its arguments",
            it -> it instanceof String text ? CommandWords.of(text) : Optional.empty());
  }

  Duration duration(String key, Duration otherwise, Duration min) {
    return atLeast(
        min,
        read(key, Quantity.shown(otherwise), "a time", Quantity::duration).orElse(otherwise),
        key);
  }

  /**
   * Reads a duration that has no fixed default.
   *
   * @param otherwise describes the fallback, for the warning
   */
  Optional<Duration> duration(String key, String otherwise, Duration min) {
    return read(key, otherwise, "a time", Quantity::duration).map(it -> atLeast(min, it, key));
  }

  /** Raises a value that is too small. */
  Duration atLeast(Duration min, Duration value, String key) {
    if (value.compareTo(min) >= 0) {
      return value;
    }
    warnings.add(
        "%s is %s, below the minimum of %s: the minimum is used instead"
            .formatted(pathOf(key), Quantity.shown(value), Quantity.shown(min)));
    return min;
  }

  long bytes(String key, long otherwise) {
    return atLeast(
        0, read(key, otherwise + " bytes", "a size", Quantity::bytes).orElse(otherwise), key);
  }

  int integer(String key, int otherwise, int min) {
    var number =
        read(key, Integer.toString(otherwise), "a whole number", Quantity::integer)
            .orElse((long) otherwise);
    return (int) Math.min(Integer.MAX_VALUE, atLeast(min, number, key));
  }

  boolean flag(String key, boolean otherwise) {
    return read(key, Boolean.toString(otherwise), "true or false", Quantity::truth)
        .orElse(otherwise);
  }

  List<String> lines(String key) {
    known(key, "list of lines");
    var value = value(key);
    if (value.isPresent() && !(value.get() instanceof List)) {
      warnings.add("%s is ignored: it must be a list of lines".formatted(pathOf(key)));
    }
    var result = new ArrayList<String>();
    if (value.orElse(List.of()) instanceof List<?> items) {
      items.stream().filter(String.class::isInstance).forEach(line -> result.add((String) line));
    }
    return List.copyOf(result);
  }

  DynamicValues object(String key) {
    known(key, "section");
    var value = value(key);
    if (value.isPresent() && !(value.get() instanceof Map)) {
      warnings.add("%s is ignored: it must be a section with keys".formatted(pathOf(key)));
    }
    var below = value.orElse(Map.of()) instanceof Map<?, ?> map ? map : Map.of();
    return new DynamicValues(pathOf(key), below, warnings, kinds);
  }

  /** All values as PostgreSQL takes them, names in lower case. */
  Map<String, String> parameters() {
    var result = new LinkedHashMap<String, String>();
    values.forEach((name, value) -> {
      var text = Optional.ofNullable(value).flatMap(Quantity::parameter);
      if (value != null && text.isEmpty()) {
        warnings.add("%s is ignored: it must be a single value".formatted(pathOf(name.toString())));
      }
      text.ifPresent(t -> result.put(name.toString().toLowerCase(Locale.ROOT), t));
    });
    return result;
  }

  /** Reports the keys that were never read. */
  void finish(Map<String, String> withoutEffect, Map<String, String> unused) {
    for (var entry : values.entrySet()) {
      var key = String.valueOf(entry.getKey());
      if (known.contains(key) || entry.getValue() == null) {
        continue;
      }
      var all = new LinkedHashSet<>(known);
      all.addAll(withoutEffect.keySet());
      var meant = NearestKey.of(key, all);
      if (withoutEffect.containsKey(key)) {
        unused.put(pathOf(key), withoutEffect.get(key));
      } else if (meant.isEmpty()
          && path.equals("postgresql")
          && Quantity.parameter(entry.getValue()).isPresent()) {
        unused.put(pathOf(key), IgnoredKeys.IS_PARAMETER);
      } else {
        warnings.add(
            "%s is not a known key and has no effect. %s"
                .formatted(
                    pathOf(key), meant.map("Did you mean '%s'?"::formatted).orElse("Remove it.")));
      }
    }
  }

  private long atLeast(long min, long value, String key) {
    if (value < min) {
      warnings.add(
          "%s is %d, below the minimum of %d: the minimum is used instead"
              .formatted(pathOf(key), value, min));
    }
    return Math.max(min, value);
  }

  /** Empty, with a warning that names the default, if the value is of another kind. */
  <T> Optional<T> read(
      String key, String otherwise, String kind, Function<Object, Optional<T>> reader) {
    known(key, kind.replaceFirst("^a ", ""));
    var value = value(key);
    var result = value.flatMap(reader);
    if (value.isPresent() && result.isEmpty()) {
      warnings.add(
          "%s is not %s: the default, %s, is used instead".formatted(pathOf(key), kind, otherwise));
    }
    return result;
  }
}
