package dev.matriarch.config.yaml;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Splits a command into program and arguments by the shell's quoting rules. No other shell syntax
 * is interpreted.
 */
public final class CommandWords {
  private CommandWords() {}

  /** Empty if a quote is left open, or there is no word at all. */
  public static Optional<List<String>> of(String text) {
    var words = new ArrayList<String>();
    var word = new StringBuilder();
    var begun = false;
    var quote = '\0';
    for (var at = 0; at < text.length(); at++) {
      var it = text.charAt(at);
      var next = at + 1 < text.length() ? text.charAt(at + 1) : '\0';
      if (quote != '\0' && it == quote) {
        quote = '\0';
      } else if (quote == '\''
          || (quote == '"' && !(it == '\\' && (next == '"' || next == '\\')))) {
        word.append(it);
      } else if (it == '\\' && next != '\0') {
        word.append(next);
        begun = true;
        at++;
      } else if (it == '\'' || it == '"') {
        quote = it;
        begun = true;
      } else if (Character.isWhitespace(it)) {
        if (begun) {
          words.add(word.toString());
          word.setLength(0);
        }
        begun = false;
      } else {
        word.append(it);
        begun = true;
      }
    }
    if (begun) {
      words.add(word.toString());
    }
    return quote == '\0' && !words.isEmpty() ? Optional.of(List.copyOf(words)) : Optional.empty();
  }
}
