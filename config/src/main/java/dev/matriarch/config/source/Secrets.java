package dev.matriarch.config.source;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.yaml.Problem;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The rule that keeps secrets out of logs and of responses without a login: a value is secret if
 * its name says so, as a key or within a text, or if it is the password of a URL.
 */
public final class Secrets {
  /** How the name of a secret ends. */
  private static final String NAME =
      "(?:passw(?:or)?d|passphrase|pwd|(?<!pg|by|com)pass|secrets?|token|credentials?|auth_data"
          + "|(?:secret|access|account|api|private|encryption|customer|libsodium|pgp|s3|azure)[-_]?key)";

  private static final Pattern KEY =
      Pattern.compile("(?i)(?:" + NAME + "|passphrase_command|authorization)$");

  /** A file may have misspelled keys, so that a part of the name suffices there. */
  private static final Pattern FILE_KEY =
      Pattern.compile(
          "(?i)authentication|(?!(?:pgpass|passfile|password_file)$)"
              + ".*(?:pass(?!word_encryption)|secret|token|auth_data).*");

  /** What precedes a secret within a text. Prose such as "password authentication" does not. */
  private static final Pattern BEFORE =
      Pattern.compile(
          String.join(
              "|",
              NAME + "(?: *+= *+|\\\\?[\"'] *+: *+(?=\\\\?[\"']))",
              "(?<![\\w-])-(?!-no-)[\\w-]{0,40}" + NAME + "[ \\t]++(?!-)",
              "\\b(?:x|private)-[\\w-]{0,40}" + NAME + ": *+",
              "authorization: *+(?:\\w++ )?",
              "password ++(?=')",
              "sshpass ++-p *+",
              " (?:-u|--user)[ =]*+[\"']?[\\w.@-]++:",
              "[?&-]sig(?:nature)?="),
          Pattern.CASE_INSENSITIVE);

  private static final Pattern IN_URL =
      Pattern.compile("(://[^/:\\s\\[]*+:)(?!\\d++/)\\S{1,1000}(?=@)");

  /** Each match of the patterns contains one of these. Health checks pay only for this search. */
  private static final List<String> SIGNS =
      List.of("pass", "pwd", "secret", "token", "credential", "auth", "key", "sig", "@", "-u");

  /** The fields in which the REST API shows a parameter that awaits a restart. */
  private static final Set<String> PENDING = Set.of("old_value", "new_value");

  private Secrets() {}

  /** The value of a key in a member's file. */
  static String hidden(String path, String text) {
    var key = path.substring(path.lastIndexOf('.') + 1);
    return FILE_KEY.matcher(key).matches() || KEY.matcher(key).find()
        ? Problem.HIDDEN
        : hidden(text);
  }

  /** The text with {@link Problem#HIDDEN} in place of each secret. */
  public static String hidden(String text) {
    if (!hasSign(text)) {
      return text;
    }
    var shown = new StringBuilder();
    var before = BEFORE.matcher(text);
    var at = 0;
    while (before.find(at)) {
      var end = endOfValue(text, before.start(), before.end());
      shown.append(text, at, before.end()).append(end > before.end() ? Problem.HIDDEN : "");
      at = end;
    }
    return IN_URL.matcher(shown.append(text, at, text.length())).replaceAll("$1" + Problem.HIDDEN);
  }

  /** A copy without secrets. */
  public static JsonNode hidden(JsonNode json) {
    return copy(json, false, false);
  }

  /**
   * A JSON document without secrets; the same text if it has none.
   *
   * @param allPending whether to hide the values of all parameters that await a restart
   */
  public static String hiddenInJson(
      String text, boolean allPending, Function<JsonNode, String> writer) {
    if (!hasSign(text) && !(allPending && PENDING.stream().anyMatch(text::contains))) {
      return text;
    }
    try {
      var json = PlainJson.MAPPER.readTree(text);
      var shown = copy(json, false, allPending);
      return shown.equals(json) ? text : writer.apply(shown);
    } catch (JsonProcessingException _) {
      return hidden(text);
    }
  }

  private static JsonNode copy(JsonNode json, boolean isSecret, boolean allPending) {
    if (json.isObject()) {
      var copy = JsonNodeFactory.instance.objectNode();
      json.forEachEntry((key, value) -> {
        var hides = PENDING.contains(key) ? isSecret || allPending : KEY.matcher(key).find();
        copy.set(key, copy(value, hides, allPending));
      });
      return copy;
    }
    if (json.isArray()) {
      var copy = JsonNodeFactory.instance.arrayNode();
      json.forEach(it -> copy.add(copy(it, isSecret, allPending)));
      return copy;
    }
    if (isSecret && (json.isNumber() || json.isTextual()) && !json.asText().isEmpty()) {
      return TextNode.valueOf(Problem.HIDDEN);
    }
    return json.isTextual() ? TextNode.valueOf(hidden(json.asText())) : json;
  }

  private static boolean hasSign(String text) {
    var lower = text.toLowerCase(Locale.ROOT);
    for (var sign : SIGNS) {
      if (lower.contains(sign)) {
        return true;
      }
    }
    return false;
  }

  /**
   * A word ends at a space. Quoting differs among shells, libpq and pg_hba.conf, and can be nested,
   * so a value with quotes in or around it extends to the word with the line's last quote.
   */
  private static int endOfValue(String text, int name, int value) {
    var start = name;
    while (start > 0 && !Character.isWhitespace(text.charAt(start - 1))) {
      start--;
    }
    var end = endOfWord(text, value);
    if (text.substring(start, end).chars().noneMatch(Secrets::isQuote)) {
      return end;
    }
    var lastQuote = -1;
    var at = value;
    for (; at < text.length() && text.charAt(at) != '\n'; at++) {
      lastQuote = isQuote(text.charAt(at)) ? at : lastQuote;
    }
    return lastQuote > value ? endOfWord(text, lastQuote) : at;
  }

  private static int endOfWord(String text, int from) {
    var at = from;
    while (at < text.length() && !Character.isWhitespace(text.charAt(at))) {
      at += text.startsWith("\\ ", at) ? 2 : 1;
    }
    return at;
  }

  private static boolean isQuote(int character) {
    return character == '"' || character == '\'';
  }
}
