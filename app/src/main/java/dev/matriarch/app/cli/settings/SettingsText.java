package dev.matriarch.app.cli.settings;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Problem;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Converts the dynamic configuration to and from YAML without loss. */
public final class SettingsText {
  private SettingsText() {}

  /** Keys are sorted at every depth, so that equal settings have equal texts. */
  public static String write(Map<String, Object> settings) {
    var style = new DumperOptions();
    style.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    style.setSplitLines(false);
    try {
      var sorted =
          PlainJson.MAPPER.readValue(
              SettingsChange.text(settings), new TypeReference<Map<String, Object>>() {});
      return new Yaml(style).dump(sorted);
    } catch (JsonProcessingException failure) {
      throw new IllegalStateException(failure);
    }
  }

  /**
   * Parses YAML. Null values are kept, because they remove keys in a patch.
   *
   * @param from the source of the text, for error messages
   * @throws CliFailure with the location of the error
   */
  public static Map<String, @Nullable Object> read(String from, String text) {
    if (text.lines().allMatch(it -> it.isBlank() || it.startsWith("#"))) {
      throw new CliFailure(from + " is empty. Use {} to remove all keys.");
    }
    var findings = new Findings();
    var document = YamlDocument.parse(text, findings);
    var mistakes =
        Stream.concat(
                findings.problems().stream().map(Problem::format), findings.warnings().stream())
            .collect(Collectors.joining("\n"));
    if (document.isEmpty() || !mistakes.isEmpty()) {
      throw new CliFailure(from + ": " + mistakes);
    }
    return withNulls(document.get());
  }

  static Map<String, @Nullable Object> withNulls(Mapping mapping) {
    var map = new LinkedHashMap<String, @Nullable Object>();
    mapping
        .entries()
        .forEach((key, value) ->
            map.put(
                key,
                value instanceof Mapping below ? withNulls(below) : value.toJson().orElse(null)));
    return map;
  }
}
