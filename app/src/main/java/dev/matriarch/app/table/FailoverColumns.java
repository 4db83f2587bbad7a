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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds the details of each failover to the table of {@code history}. */
public final class FailoverColumns {
  /** For each column, the JSON pointer into an entry of {@code /failovers}. */
  private static final SequencedMap<String, String> POINTERS = pointers();

  private static final int REASON_WIDTH = 50;

  private FailoverColumns() {}

  private static SequencedMap<String, String> pointers() {
    var pointers = new LinkedHashMap<String, String>();
    pointers.put("Kind", "/kind");
    pointers.put("Until Writable", "/until_writable_ms");
    for (var phase : FailoverPhase.values()) {
      pointers.put(capitalized(phase.text()), "/phases_ms/" + phase.text());
    }
    pointers.put("Evidence", "/evidence");
    pointers.put("Old Leader", "/from");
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
        courses.merge(
            it.path("ended_timeline").asInt(), it, (one, other) -> one.has("kind") ? one : other);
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

  /** Words the reason, and moves the additional columns into it: they would not fit a terminal. */
  public static Table forPeople(Table history) {
    var isExtended = history.columns().containsAll(POINTERS.keySet());
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    for (var entry : history.rows()) {
      var row = new LinkedHashMap<>(entry);
      row.computeIfPresent(
          "Reason",
          (_, it) ->
              TextNode.valueOf(
                  isExtended ? details(it.asText(), entry) : DisplayText.cause(it.asText())));
      rows.add(row);
    }
    return new Table(
        history.columns().stream().filter(it -> !POINTERS.containsKey(it)).toList(), rows);
  }

  private static String details(String cause, Map<String, JsonNode> row) {
    var change =
        Stream.of(
                cell(row, "Kind").map(it -> Failover.displayedKind(it, cause)),
                cell(row, "Old Leader").map("from "::concat))
            .flatMap(Optional::stream)
            .collect(Collectors.joining(" "));
    var lines = new ArrayList<String>();
    lines.add(
        TextTable.wrapped(
            (change.isEmpty() ? "" : change + ": ")
                + DisplayText.cause(cause)
                + cell(row, "Evidence").map(" (%s)"::formatted).orElse(""),
            REASON_WIDTH));
    for (var phase : FailoverPhase.values()) {
      cell(row, capitalized(phase.text()))
          .map(it -> "  %-13s %6s ms".formatted(DisplayText.phase(phase.text()), it))
          .ifPresent(lines::add);
      if (phase == FailoverPhase.PROMOTED) {
        cell(row, "Until Writable").map("until writable  %6s ms"::formatted).ifPresent(lines::add);
      }
    }
    return String.join("\n", lines);
  }

  private static Optional<String> cell(Map<String, JsonNode> row, String column) {
    return Optional.ofNullable(row.get(column)).map(JsonNode::asText).filter(it -> !it.isEmpty());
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
