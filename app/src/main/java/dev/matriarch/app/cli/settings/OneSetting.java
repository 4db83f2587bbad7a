package dev.matriarch.app.cli.settings;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A change of one key of the dynamic configuration.
 *
 * @param path the keys, outermost first
 * @param value empty to remove the key
 */
public record OneSetting(List<String> path, Optional<Object> value) {
  private static final List<String> PARAMETERS = List.of("postgresql", "parameters");

  /**
   * Parses an argument of {@code -s}. Dots separate keys, except within the name of a PostgreSQL
   * parameter.
   *
   * @throws CliFailure if the key is invalid or the value is not valid YAML
   */
  public static OneSetting of(String key, String value) {
    var path = List.of(key.split("\\.", -1));
    if (path.contains("")) {
      throw new CliFailure(
          "\"%s\" is not a valid key. Use a name such as ttl or postgresql.use_slots."
              .formatted(key));
    }
    var depth = PARAMETERS.size();
    if (path.size() > depth && path.subList(0, depth).equals(PARAMETERS)) {
      path = parameterPath(String.join(".", path.subList(depth, path.size())));
    }
    var read =
        parse(value)
            .orElseThrow(() ->
                new CliFailure(
                    "the value of %s is not valid YAML. Put it in quotes: -s '%s=\"…\"'"
                        .formatted(key, key)));
    return new OneSetting(path, json(key, value, read));
  }

  /**
   * Parses an argument of {@code -p}. A value that is not valid YAML, such as {@code %m}, is taken
   * literally.
   */
  public static OneSetting parameter(String name, String value) {
    return new OneSetting(
        parameterPath(name),
        parse(value).map(it -> json(name, value, it)).orElse(Optional.of(value)));
  }

  private static List<String> parameterPath(String name) {
    return Stream.concat(PARAMETERS.stream(), Stream.of(name)).toList();
  }

  private static Optional<YamlValue> parse(String value) {
    var findings = new Findings();
    return YamlDocument.parse("value:\n" + value.indent(2), findings)
        .filter(_ -> !findings.hasProblems())
        .map(it -> it.entries().get("value"));
  }

  /** In a shell command, {@code true} and {@code false} are programs. */
  private static Optional<Object> json(String key, String text, YamlValue value) {
    return value
        .toJson()
        .map(it -> it instanceof Boolean && key.endsWith("_command") ? text.strip() : it);
  }

  /** Returns the settings with this change applied. A section that becomes empty is removed. */
  public Map<String, Object> in(Map<String, Object> settings) {
    return with(settings, path);
  }

  private Map<String, Object> with(Map<?, ?> section, List<String> rest) {
    var changed = new LinkedHashMap<String, Object>();
    section.forEach((key, below) -> changed.put(String.valueOf(key), below));
    var key = rest.getFirst();
    var inside =
        rest.size() == 1
            ? value
            : Optional.<Object>of(
                    with(
                        changed.get(key) instanceof Map<?, ?> map ? map : Map.of(),
                        rest.subList(1, rest.size())))
                .filter(it -> !it.equals(Map.of()));
    inside.ifPresentOrElse(it -> changed.put(key, it), () -> changed.remove(key));
    return changed;
  }
}
