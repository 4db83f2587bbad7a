package dev.matriarch.config;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.IgnoredKeys;
import dev.matriarch.config.yaml.Origins;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the manual's table of Patroni keys against the configuration readers. A supported key is
 * marked "yes", or "differs" with a note that is maintained in the page. {@code -Dkeys.update}
 * regenerates the rest.
 */
class CompatibleKeysTest {
  private static final Path PAGE = Path.of("../docs/migration/compatibility.md");
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `([a-z_.\\d]+)` \\| (.*?) \\| (.*) \\|$");
  private static final Pattern GENERATED = Pattern.compile("(?s)\\*\\*Same behavior:.*?\\|\n\n");
  private static final Path ALL = Path.of("src/test/resources/patroni-keys.yml");

  private record Row(String answer, String how) {
    boolean isOfReader() {
      return answer.equals("yes") || answer.equals("differs");
    }

    String format(String key) {
      return "| `%s` | %s | %s |".formatted(key, answer, how);
    }
  }

  @Test
  void everyKeyOfPatroniIsInTheManualWithWhatBecomesOfIt() throws IOException {
    var found = new LinkedHashMap<String, Row>();
    var page = Files.readString(PAGE);
    ROW.matcher(page)
        .results()
        .forEach(it -> found.put(it.group(1), new Row(it.group(2), it.group(3))));
    var rows = answers();
    rows.replaceAll((key, row) -> {
      var own = found.getOrDefault(key, row);
      return row.isOfReader() && own.isOfReader() ? own : row;
    });
    var expected =
        """
        **Same behavior:**

        %s

        **Accepted, but not needed:** %s

        | key | supported | notes |
        | --- | --- | --- |
        %s
        %s

        """
            .formatted(
                bySection(rows),
                list(rows, "not needed"),
                table(rows, "differs"),
                table(rows, "no"));
    if (System.getProperty("keys.update") != null) {
      page = GENERATED.matcher(page).replaceFirst(Matcher.quoteReplacement(expected));
      Files.writeString(PAGE, page);
    }

    assertThat(page).as("%s (-Dkeys.update rewrites it)", PAGE).contains(expected);
  }

  private static String list(Map<String, Row> rows, String answer) {
    return with(rows, answer).map(it -> "`" + it.getKey() + "`").collect(joining(", "));
  }

  private static String bySection(Map<String, Row> rows) {
    var sections = new LinkedHashMap<String, List<String>>();
    with(rows, "yes")
        .map(Map.Entry::getKey)
        .forEach(key -> {
          var dot = key.lastIndexOf('.');
          var section = dot < 0 ? "top level" : "`" + key.substring(0, dot) + "`";
          sections
              .computeIfAbsent(section, _ -> new ArrayList<>())
              .add("`" + key.substring(dot + 1) + "`");
        });
    return sections.entrySet().stream()
        .map(it -> "- %s: %s".formatted(it.getKey(), String.join(", ", it.getValue())))
        .collect(joining("\n"));
  }

  private static String table(Map<String, Row> rows, String answer) {
    return with(rows, answer).map(it -> it.getValue().format(it.getKey())).collect(joining("\n"));
  }

  private static Stream<Map.Entry<String, Row>> with(Map<String, Row> rows, String answer) {
    return rows.entrySet().stream().filter(it -> it.getValue().answer().equals(answer));
  }

  private static SequencedMap<String, Row> answers() throws IOException {
    var text = Files.readString(ALL).replace("FILE", ALL.toAbsolutePath().toString());
    var loaded = Loading.loaded(SettingsLoader.parse(text));
    var unused = loaded.settings().unused();
    assertThat(loaded.warnings()).noneMatch(it -> it.contains("is not a known key"));
    var answers = new LinkedHashMap<String, Row>();
    for (var key : keys(YamlDocument.parse(text, new Findings()).orElseThrow(), "")) {
      if (!key.startsWith("cluster.")) {
        answers.put(key, answer(unused, key));
      }
    }
    return answers;
  }

  private static Row answer(Map<String, String> unused, String key) {
    var why = unused.get(key);
    if (why == null) {
      return new Row("yes", "");
    }
    return why.equals(IgnoredKeys.NEEDLESS) ? new Row("not needed", "") : new Row("no", why);
  }

  /** Lists the key paths. An empty section stands for arbitrary keys. */
  private static List<String> keys(YamlValue value, String path) {
    if (value instanceof Mapping(var entries, _) && !entries.isEmpty()) {
      return entries.entrySet().stream()
          .flatMap(it -> keys(it.getValue(), Origins.below(path, it.getKey())).stream())
          .toList();
    }
    return List.of(path);
  }
}
