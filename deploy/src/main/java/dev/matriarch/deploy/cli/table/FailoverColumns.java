package dev.matriarch.deploy.cli.table;

import com.fasterxml.jackson.databind.JsonNode;
import dev.matriarch.protocol.status.FailoverPhase;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** How each fail-over went, as columns beside those of the history. */
public final class FailoverColumns {
  /** Where {@code /failovers} has what they show. */
  private static final SequencedMap<String, String> POINTERS = pointers();

  private FailoverColumns() {}

  private static SequencedMap<String, String> pointers() {
    var pointers = new LinkedHashMap<String, String>();
    pointers.put("Kind", "/kind");
    pointers.put("Until Writable", "/until_writable_ms");
    for (var phase : FailoverPhase.values()) {
      var name = phase.text();
      pointers.put(
          name.substring(0, 1).toUpperCase(Locale.ROOT) + name.substring(1), "/phases_ms/" + name);
    }
    pointers.put("Evidence", "/evidence");
    return pointers;
  }

  /**
   * The history with them.
   *
   * @param told by each member; what none of them tells stays empty
   */
  public static Table beside(Table history, List<JsonNode> told) {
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

  private static void put(JsonNode course, Map<String, JsonNode> row) {
    POINTERS.forEach((column, pointer) -> {
      var value = course.at(pointer);
      if (!value.isMissingNode()) {
        row.put(column, value);
      }
    });
  }
}
