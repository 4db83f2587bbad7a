package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.DynamicValues;
import dev.matriarch.config.section.TagsSection;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.MisplacedKey;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the manual's tables of keys. Keys and types come from the configuration readers. Defaults
 * and descriptions are maintained in the page, and a default in backquotes must match the real one.
 */
class KeyTablesTest {
  private static final Path OF_FILE = Path.of("../docs/reference/configuration-file.md");
  private static final Path OF_CLUSTER = Path.of("../docs/reference/dynamic-configuration.md");
  private static final Pattern ROW =
      Pattern.compile("\\| `(\\S+)` \\| (.*?) \\| (.*?) \\| (.*) \\|");

  /** Contains the optional sections and values that make the readers visit all keys. */
  private static final String FILE =
      """
      cluster: {data_dir: /a, tls: {certfile: /a, keyfile: /a, cafile: /a}}
      etcd3: {srv: a}
      restapi: {connect_address: a, authentication: {username: a, password: a}, certfile: /a}
      postgresql:
        listen: a
        connect_address: a
        data_dir: /a
        authentication: {superuser: {username: a}, replication: {}, rewind: {}, pgbouncer: {}}
      """;

  private record Row(String key, String kind, String otherwise, String meaning) {
    String format() {
      return "| `%s` | %s | %s | %s |".formatted(key, kind, otherwise, meaning);
    }
  }

  @Test
  void everyKeyOfTheFileIsExplained() throws IOException {
    assertComplete(OF_FILE, ofFile());
  }

  @Test
  void everyKeyOfTheClusterIsExplained() throws IOException {
    assertComplete(OF_CLUSTER, ofCluster());
  }

  @Test
  void aKeyOfTheFileHasItsDefaultWithoutBeingWritten() throws IOException {
    var smallest = Files.readString(Path.of("src/test/resources/good/minimal.yml"));
    var expected = Loading.loaded(SettingsLoader.parse(smallest)).settings();
    for (var row : rowsWithValue(OF_FILE)) {
      var file = YamlDocument.parse(smallest, new Findings()).orElseThrow().object();
      write(file, row);
      assertThat(Loading.loaded(SettingsLoader.parse(json(file))).settings())
          .as("%s without a value, as with %s", row.key(), row.otherwise())
          .isEqualTo(expected);
    }
  }

  @Test
  void aKeyOfTheClusterHasItsDefaultWithoutBeingWritten() throws IOException {
    var expected = DynamicSettingsReader.read(Map.of()).settings();
    for (var row : rowsWithValue(OF_CLUSTER)) {
      var configuration = new LinkedHashMap<String, Object>();
      write(configuration, row);
      assertThat(DynamicSettingsReader.read(configuration).settings())
          .as("%s without a value, as with %s", row.key(), row.otherwise())
          .isEqualTo(expected);
    }
  }

  @Test
  void aKeyInTheWrongPlaceIsSentToOneThatIsRead() {
    var keys = new ArrayList<>(ofFile().keySet());
    ofCluster().keySet().forEach(key -> keys.add("bootstrap.dcs." + key));
    assertThat(keys).containsAll(MisplacedKey.KEYS);
  }

  private static SortedMap<String, String> ofFile() {
    var findings = new Findings();
    var tags =
        Stream.concat(TagsSection.FLAGS.stream(), TagsSection.PRIORITY_TAGS.values().stream())
            .collect(Collectors.joining(": 1, ", "tags: {", ": 1}"));
    var root = YamlDocument.parse(FILE + tags, findings).orElseThrow();
    SettingsLoader.settings(new Section("", root, findings), findings);
    return findings.kinds();
  }

  private static SortedMap<String, String> ofCluster() {
    var warnings = new ArrayList<String>();
    var root = new DynamicValues("", Map.of(), warnings);
    DynamicSettingsReader.read(root, warnings);
    return root.kinds();
  }

  /** A section whose keys are known needs no row of its own. */
  private static SortedMap<String, String> withoutParents(SortedMap<String, String> kinds) {
    var keys = new TreeMap<>(kinds);
    keys.keySet().removeIf(key -> kinds.keySet().stream().anyMatch(it -> it.startsWith(key + ".")));
    return keys;
  }

  private static void assertComplete(Path page, SortedMap<String, String> keys) throws IOException {
    var missing = new TreeMap<>(withoutParents(keys));
    var expected = new ArrayList<Row>();
    for (var row : rows(page)) {
      Optional.ofNullable(missing.remove(row.key()))
          .ifPresent(
              kind -> expected.add(new Row(row.key(), kind, row.otherwise(), row.meaning())));
    }
    missing.forEach((key, kind) -> expected.add(new Row(key, kind, "", "")));
    if (System.getProperty("keys.update") != null) {
      update(page, expected);
    }
    assertThat(text(rows(page)))
        .as("the tables of %s (-Dkeys.update rewrites them)", page)
        .isEqualTo(text(expected));
    assertThat(expected)
        .as("rows with a kind, a default and a meaning: write the latter two into %s", page)
        .noneMatch(it -> it.kind().isEmpty() || it.otherwise().isBlank() || it.meaning().isBlank());
  }

  /** Each row stays in its table; new keys follow the last row. */
  private static void update(Path page, List<Row> expected) throws IOException {
    var old = rows(page);
    var text = Files.readString(page);
    var remaining = new ArrayList<>(expected);
    for (var row : old) {
      var replacement =
          remaining.stream()
              .filter(it -> it.key().equals(row.key()) || row.equals(old.getLast()))
              .toList();
      remaining.removeAll(replacement);
      text =
          text.replace(row.format() + "\n", replacement.isEmpty() ? "" : text(replacement) + "\n");
    }
    Files.writeString(page, text);
  }

  private static String text(List<Row> rows) {
    return rows.stream().map(Row::format).collect(Collectors.joining("\n"));
  }

  /** The rows of all tables in the page's section "Keys". */
  private static List<Row> rows(Path page) throws IOException {
    var section = Files.readString(page).split("(?m)^## Keys$", -1)[1].split("\n## ", -1)[0];
    return ROW.matcher(section)
        .results()
        .map(it -> new Row(it.group(1), it.group(2), it.group(3), it.group(4)))
        .toList();
  }

  private static List<Row> rowsWithValue(Path page) throws IOException {
    var rows = rows(page).stream().filter(it -> it.otherwise().matches("`[^`]+`")).toList();
    assertThat(rows).isNotEmpty();
    return rows;
  }

  /** Puts the default of a key where the key belongs. */
  @SuppressWarnings("unchecked")
  private static void write(Map<String, Object> root, Row row) {
    var parts = row.key().split("\\.", -1);
    var section = root;
    for (var name : List.of(parts).subList(0, parts.length - 1)) {
      section =
          (Map<String, Object>)
              section.computeIfAbsent(name, _ -> new LinkedHashMap<String, Object>());
    }
    section.put(parts[parts.length - 1], row.otherwise().replace("`", ""));
  }

  private static String json(Map<String, Object> file) throws JsonProcessingException {
    return new ObjectMapper().writeValueAsString(file);
  }
}
