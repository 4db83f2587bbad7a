package dev.matriarch.app.cli.sql;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.app.table.Table;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Converts a query result to a table. */
final class Rows {
  private Rows() {}

  static Table read(ResultSet answer) throws SQLException {
    var description = answer.getMetaData();
    var columns = new ArrayList<String>();
    for (var column = 1; column <= description.getColumnCount(); column++) {
      var name = description.getColumnLabel(column);
      // Make duplicate column names unique, so that both columns are shown.
      columns.add(columns.contains(name) ? name + "_" + column : name);
    }
    var rows = new ArrayList<SequencedMap<String, JsonNode>>();
    while (answer.next()) {
      var row = new LinkedHashMap<String, JsonNode>();
      for (var column = 1; column <= columns.size(); column++) {
        var text = answer.getString(column);
        if (text != null) {
          row.put(columns.get(column - 1), value(description.getColumnType(column), text));
        }
      }
      rows.add(row);
    }
    return new Table(columns, rows);
  }

  private static JsonNode value(int type, String text) {
    return switch (type) {
      case Types.SMALLINT, Types.INTEGER, Types.BIGINT -> LongNode.valueOf(Long.parseLong(text));
      case Types.BIT, Types.BOOLEAN -> BooleanNode.valueOf(text.equals("t"));
      default -> TextNode.valueOf(text);
    };
  }
}
