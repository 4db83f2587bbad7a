package dev.matriarch.app.cli.settings;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import java.util.List;

/** A line-based diff, with a minus before removed lines and a plus before added ones. */
public final class LineDiff {
  /** The number of context lines around each change. */
  private static final int AROUND = 3;

  private LineDiff() {}

  /**
   * A unified diff without file names, and with an ellipsis for skipped lines; empty for equal
   * texts.
   */
  public static List<String> of(String before, String after) {
    var old = before.lines().toList();
    var patch = DiffUtils.diff(old, after.lines().toList());
    return UnifiedDiffUtils.generateUnifiedDiff("before", "after", old, patch, AROUND).stream()
        .skip(2)
        .filter(it -> !it.matches("@@ -[01],.*"))
        .map(it -> it.startsWith("@@") ? " …" : it)
        .toList();
  }
}
