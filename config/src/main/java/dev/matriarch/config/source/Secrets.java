package dev.matriarch.config.source;

import dev.matriarch.config.yaml.Problem;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Keeps passwords out of what is printed. */
final class Secrets {
  private static final Pattern KEY =
      Pattern.compile("(?i).*(pass(?!word_encryption)|secret|token|auth_data).*");

  /** Keys that name a password file, whose path is not secret. */
  private static final Pattern HARMLESS = Pattern.compile("(?i)pgpass|passfile|password_file");

  /** {@code password=…}, {@code --password …}, and those of URLs. */
  private static final Pattern WITHIN =
      Pattern.compile(
          "(?i)(\\w*(?:passw(?:or)?d|secrets?|token)(?:\\s*[=:]\\s*|\\s+))('[^']*'|\"[^\"]*\"|[^\\s'\",]+)"
              + "|(://[^/@:\\s]*:)[^@/\\s]+(?=@)");

  private Secrets() {}

  static String hidden(String path, String text) {
    var key = path.substring(path.lastIndexOf('.') + 1);
    if ((KEY.matcher(key).matches() && !HARMLESS.matcher(key).matches())
        || key.equals("authentication")) {
      return Problem.HIDDEN;
    }
    return WITHIN
        .matcher(text)
        .replaceAll(it ->
            Matcher.quoteReplacement(
                (it.group(1) == null ? it.group(3) : it.group(1)) + Problem.HIDDEN));
  }
}
