package dev.matriarch.app.cli.settings;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** A line-based diff, with a minus before removed lines and a plus before added ones. */
public final class LineDiff {
  /** The number of context lines around each change. */
  private static final int AROUND = 3;

  private final List<String> before;
  private final List<String> after;

  /** The length of the longest common subsequence for each pair of starting lines. */
  private final int[][] common;

  private LineDiff(List<String> before, List<String> after) {
    this.before = before;
    this.after = after;
    common = new int[before.size() + 1][after.size() + 1];
    for (var old = before.size() - 1; old >= 0; old--) {
      for (var now = after.size() - 1; now >= 0; now--) {
        common[old][now] =
            before.get(old).equals(after.get(now))
                ? common[old + 1][now + 1] + 1
                : Math.max(common[old + 1][now], common[old][now + 1]);
      }
    }
  }

  /** Empty for equal texts. */
  public static List<String> of(String before, String after) {
    return shortened(new LineDiff(before.lines().toList(), after.lines().toList()).lines());
  }

  private List<String> lines() {
    var lines = new ArrayList<String>();
    var old = 0;
    var now = 0;
    while (old < before.size() || now < after.size()) {
      if (old < before.size() && now < after.size() && before.get(old).equals(after.get(now))) {
        lines.add(" " + before.get(old++));
        now++;
      } else if (old < before.size()
          && (now == after.size() || common[old + 1][now] >= common[old][now + 1])) {
        lines.add("-" + before.get(old++));
      } else {
        lines.add("+" + after.get(now++));
      }
    }
    return lines;
  }

  private static List<String> shortened(List<String> lines) {
    var shown = new ArrayList<String>();
    var last = -1;
    for (var line = 0; line < lines.size(); line++) {
      if (isNearADifference(lines, line)) {
        if (line > last + 1) {
          shown.add(" …");
        }
        shown.add(lines.get(line));
        last = line;
      }
    }
    return shown;
  }

  private static boolean isNearADifference(List<String> lines, int line) {
    return IntStream.rangeClosed(
            Math.max(0, line - AROUND), Math.min(lines.size() - 1, line + AROUND))
        .anyMatch(it -> !lines.get(it).startsWith(" "));
  }
}
