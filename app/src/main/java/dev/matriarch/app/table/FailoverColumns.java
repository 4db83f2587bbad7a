package dev.matriarch.app.table;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.protocol.status.failover.Failover;
import dev.matriarch.protocol.status.failover.FailoverPhase;
import dev.matriarch.protocol.status.text.DisplayText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** Adds the details of each failover to the table of {@code history}. */
public final class FailoverColumns {
  /** For each column, the JSON pointer into an entry of {@code /failovers}. */
  private static final SequencedMap<String, String> POINTERS = pointers();

  private FailoverColumns() {}

  private static SequencedMap<String, String> pointers() {
    var pointers = new LinkedHashMap<String, String>();
    pointers.put("Kind", "/kind");
    pointers.put("Until Writable", "/until_writable_ms");
    for (var phase : FailoverPhase.values()) {
      pointers.put(capitalized(phase.text()), "/phases_ms/" + phase.text());
    }
    pointers.put("Evidence", "/evidence");
    return pointers;
  }

  /**
   * Returns the history with the additional columns.
   *
   * @param told each member's response to {@code /failovers}; a cell stays empty if no member has
   *     its value
   */
  public static Table addTo(Table history, List<JsonNode> told) {
    var courses = new HashMap<Integer, JsonNode>();
    for (var failovers : told) {
      for (var it : failovers) {
        if (it.has("kind")) {
          courses.putIfAbsent(it.path("ended_timeline").asInt(), it);
        }
      }
    }
    var columns = new ArrayList<>(history.columns());
    columns.addAll(POINTERS.keySet());
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var entry : history.rows()) {
      var row = new LinkedHashMap<>(entry);
      Optional.ofNullable(entry.get("TL"))
          .flatMap(ended -> Optional.ofNullable(courses.get(ended.asInt())))
          .ifPresent(course -> put(course, row));
      rows.add(row);
    }
    return new Table(columns, rows);
  }

  /** Replaces the machine-readable values with their {@link DisplayText}. */
  public static Table forPeople(Table history) {
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var entry : history.rows()) {
      var row = new LinkedHashMap<String, JsonNode>();
      entry.forEach((column, value) -> row.put(header(column), value));
      var cause = Optional.ofNullable(row.get("Reason")).map(JsonNode::asText).orElse("");
      row.computeIfPresent(
          "Kind", (_, it) -> TextNode.valueOf(Failover.displayedKind(it.asText(), cause)));
      row.computeIfPresent("Reason", (_, it) -> TextNode.valueOf(DisplayText.cause(it.asText())));
      rows.add(row);
    }
    return new Table(history.columns().stream().map(FailoverColumns::header).toList(), rows);
  }

  private static String header(String column) {
    var phase = column.toLowerCase(Locale.ROOT);
    var shown = DisplayText.phase(phase);
    return shown.equals(phase) ? column : capitalized(shown);
  }

  private static String capitalized(String word) {
    return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
  }

  private static void put(JsonNode course, Map<String, JsonNode> row) {
    POINTERS.forEach((column, pointer) -> {
      var value = course.at(pointer);
      if (!value.isMissingNode()) {
        row.put(column, value);
      }
    });
  }
}
