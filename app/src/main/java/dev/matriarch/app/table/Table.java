package dev.matriarch.app.table;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.matriarch.app.client.SafeOutput;
import dev.matriarch.app.table.TextTable.Align;
import dev.matriarch.app.table.TextTable.Column;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.protocol.model.PlainText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Rows with named columns, printable in every {@link OutputFormat}. An absent cell is printed as
 * nothing; the formats for programs leave it out.
 *
 * @param keepsEmpty whether JSON and YAML have the cells with an empty text
 */
public record Table(
    List<String> columns, List<SequencedMap<String, JsonNode>> rows, boolean keepsEmpty) {
  private static final Set<String> RIGHT =
      Set.of("TL", "LSN", "Receive LSN", "Receive Lag", "Replay LSN", "Replay Lag");

  private static final YAMLMapper YAML =
      YAMLMapper.builder()
          .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
          .disable(YAMLGenerator.Feature.SPLIT_LINES)
          .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
          .enable(YAMLGenerator.Feature.ALWAYS_QUOTE_NUMBERS_AS_STRINGS)
          .build();

  public Table(List<String> columns, List<SequencedMap<String, JsonNode>> rows) {
    this(columns, rows, false);
  }

  /** A table in which each row has every column, with the value that the function gives it. */
  public Table withEveryCell(Function<Optional<JsonNode>, JsonNode> value) {
    var filled = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var row : rows) {
      var cells = new LinkedHashMap<String, JsonNode>();
      columns.forEach(it -> cells.put(it, value.apply(Optional.ofNullable(row.get(it)))));
      filled.add(cells);
    }
    return new Table(columns, filled, true);
  }

  /**
   * Renders all rows, without a trailing newline.
   *
   * @param title appears in the table's frame; the other formats ignore it
   */
  public String render(OutputFormat format, String title) {
    return switch (format) {
      case PRETTY -> table(title).render();
      case TSV -> separated("\t", PlainText::line);
      case JSON -> json(present());
      case YAML, YML -> yaml(sorted(present()));
    };
  }

  /** All columns but the name of the cluster, which is in the title. */
  private TextTable table(String title) {
    var shown = columns.stream().filter(column -> !column.equals("Cluster")).toList();
    var headers =
        shown.stream()
            .map(column ->
                new Column(
                    column.endsWith(" Lag") ? "Lag" : column,
                    RIGHT.contains(column) || isNumeric(column) ? Align.RIGHT : Align.LEFT))
            .toList();
    var cells =
        // Escaped before they are measured. A line break stays inside the frame.
        rows.stream()
            .map(
                row -> shown.stream().map(column -> SafeOutput.escaped(text(row, column))).toList())
            .toList();
    return new TextTable(title, headers, cells);
  }

  private boolean isNumeric(String column) {
    return rows.stream()
        .flatMap(row -> Optional.ofNullable(row.get(column)).stream())
        .allMatch(JsonNode::isNumber);
  }

  private static String text(Map<String, JsonNode> row, String column) {
    var value = row.get(column);
    if (value == null) {
      return "";
    }
    return value.isContainerNode() ? yaml(value) : value.asText();
  }

  /** As TSV, with a custom delimiter, and with the line breaks and tabs of the cells. */
  public String separated(String delimiter) {
    return separated(delimiter, UnaryOperator.identity());
  }

  private String separated(String delimiter, UnaryOperator<String> cleaned) {
    var lines = new ArrayList<String>();
    lines.add(String.join(delimiter, columns));
    for (var row : rows) {
      lines.add(
          columns.stream()
              .map(column -> {
                var value = row.get(column);
                return value != null && value.isContainerNode()
                    ? json(value)
                    : cleaned.apply(text(row, column));
              })
              .collect(Collectors.joining(delimiter)));
    }
    return String.join("\n", lines);
  }

  private List<SequencedMap<String, JsonNode>> present() {
    var elements = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var row : rows) {
      var element = new LinkedHashMap<String, JsonNode>();
      for (var column : columns) {
        var value = row.get(column);
        if (value != null && (keepsEmpty || !(value.isTextual() && value.asText().isEmpty()))) {
          element.put(column, value);
        }
      }
      elements.add(element);
    }
    return elements;
  }

  private static List<TreeMap<String, JsonNode>> sorted(List<SequencedMap<String, JsonNode>> rows) {
    return rows.stream().map(TreeMap::new).toList();
  }

  private static String json(Object value) {
    try {
      return PlainJson.MAPPER.writer(new Json.Spaced()).writeValueAsString(value);
    } catch (JsonProcessingException failure) {
      throw new IllegalStateException(failure);
    }
  }

  static String yaml(Object value) {
    try {
      return YAML.writeValueAsString(value).strip();
    } catch (JsonProcessingException failure) {
      throw new IllegalStateException(failure);
    }
  }
}
