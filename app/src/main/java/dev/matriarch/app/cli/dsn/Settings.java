package dev.matriarch.app.cli.dsn;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Named values, in the order in which they are printed. */
record Settings(List<Map.Entry<String, Object>> entries) {
  static final Settings NONE = new Settings(List.of());

  /** Python's {@code None}. */
  enum Null {
    VALUE
  }

  static Settings of(String name, Object value) {
    return new Settings(List.of(Map.entry(name, value)));
  }

  Settings with(String name, Object value) {
    return with(of(name, value));
  }

  Settings with(String name, Optional<String> value) {
    return value.map(it -> with(name, it)).orElse(this);
  }

  Settings with(Settings more) {
    return new Settings(Stream.concat(entries.stream(), more.entries.stream()).toList());
  }

  Settings onlyIf(boolean isNeeded) {
    return isNeeded ? this : NONE;
  }

  String joined(String separator, BiFunction<String, Object, String> format) {
    return entries.stream()
        .map(it -> format.apply(it.getKey(), it.getValue()))
        .collect(Collectors.joining(separator));
  }
}
