package dev.matriarch.multijvm.bench.result;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Formats a Markdown table with aligned columns. */
public final class Markdown {
  private static final String RULE = "---";

  private Markdown() {}

  /** Renders the table. Each row must have as many cells as {@code heads}. */
  public static String table(List<String> heads, List<List<String>> rows) {
    var widths = new int[heads.size()];
    Arrays.fill(widths, RULE.length());
    var lines = new ArrayList<List<String>>();
    lines.add(heads);
    lines.add(heads.stream().map(_ -> RULE).toList());
    lines.addAll(rows);
    for (var line : lines) {
      for (var column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], line.get(column).length());
      }
    }
    return String.join(System.lineSeparator(), lines.stream().map(it -> line(it, widths)).toList());
  }

  private static String line(List<String> cells, int[] widths) {
    var line = new StringBuilder("|");
    for (var column = 0; column < widths.length; column++) {
      var cell = cells.get(column);
      line.append(' ').append(cell).repeat(" ", widths[column] - cell.length()).append(" |");
    }
    return line.toString();
  }
}
