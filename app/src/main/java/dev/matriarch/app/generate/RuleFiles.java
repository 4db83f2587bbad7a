package dev.matriarch.app.generate;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.postgres.connection.Sql;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads {@code pg_hba.conf} or {@code pg_ident.conf} into lines that refer to no other file. */
record RuleFiles(ServerQueries server, int major) {
  /** PostgreSQL ends an open quote at the end of the line, and skips repeated commas (hba.c). */
  private static final Pattern NAME = Pattern.compile("(?:\"[^\"]*+\"?|[^ \\t\\r\",#]++)++");

  private static final Pattern FIELD =
      Pattern.compile("(?s)#.*|%1$s(?:,[ \\t\\r,]*+%1$s)*+".formatted(NAME));

  private static final Pattern QUOTED = Pattern.compile("\"((?:[^\"]|\"\")*+)\"");

  /** PostgreSQL's own limit. */
  private static final int DEPTH_MAX = 10;

  /** Fails unless the server finds the same databases and roles in each rule. */
  List<String> hba() {
    var rules = records("hba_file");
    var parsed =
        server.rows(
            "SELECT line_number, %s FROM pg_hba_file_rules"
                .formatted(
                    ServerText.asHex(
                        "type || ' ' || array_to_string(database, ',') || ' ' ||"
                            + " array_to_string(user_name, ',')")));
    for (var n = 0; n < parsed.size(); n++) {
      // The view has no names for a rule that is not valid.
      var expected = ServerText.bytes(parsed.get(n).getLast());
      if (n >= rules.size()
          || !(expected.isEmpty()
              || ServerText.utf8(expected).equals(Optional.of(subject(rules.get(n)))))) {
        throw new CliFailure(
            "could not carry over line %s of %s, or of a file that it includes. Rewrite the line with fewer quotes and escapes."
                .formatted(parsed.get(n).getFirst(), server.setting("hba_file")));
      }
    }
    return lines(rules);
  }

  List<String> ident() {
    return lines(records("ident_file"));
  }

  private static List<String> lines(List<List<String>> records) {
    return records.stream().map(it -> String.join(" ", it)).toList();
  }

  /** The type, databases and roles of a rule, without quotes. */
  private static String subject(List<String> rule) {
    return QUOTED
        .matcher(String.join(" ", rule.stream().limit(3).toList()))
        .replaceAll(it -> Matcher.quoteReplacement(it.group(1).replace("\"\"", "\"")));
  }

  /** The server also runs without {@code pg_ident.conf}. */
  private List<List<String>> records(String parameter) {
    return records(Path.of(server.setting(parameter)), true, 0).toList();
  }

  private Stream<List<String>> records(Path file, boolean mayBeMissing, int depth) {
    if (depth > DEPTH_MAX) {
      throw new CliFailure("could not read %s: it includes itself.".formatted(file));
    }
    // As bytes, because a comment may be in any encoding.
    var hex =
        server.value(
            "SELECT encode(pg_read_binary_file(%s, 0, 1 << 24, %s), 'hex')"
                .formatted(Sql.literal(file.toString()), mayBeMissing));
    var records = Stream.<List<String>>builder();
    var lines = ServerText.bytes(hex).split("\r*(\n|\\z)", -1);
    var next = 0;
    while (next < lines.length) {
      var place = "line %d of %s".formatted(next + 1, file);
      var line = lines[next++];
      while (major >= 14 && lines[next - 1].endsWith("\\") && next < lines.length) {
        line = line.substring(0, line.length() - 1) + lines[next++];
      }
      records.add(
          FIELD
              .matcher(line)
              .results()
              .map(MatchResult::group)
              .filter(it -> !it.startsWith("#"))
              .map(it -> expanded(ServerText.require(it, place), file, depth))
              .filter(it -> !it.isEmpty())
              .toList());
    }
    return records
        .build()
        .filter(it -> !it.isEmpty())
        .flatMap(it -> it.size() == 2 && major >= 16 ? included(it, file, depth) : Stream.of(it));
  }

  /** Nothing in the result extends to the text after it, neither a quote nor a backslash. */
  private static String closed(String name) {
    if (name.chars().filter(it -> it == '"').count() % 2 == 1) {
      return name + '"';
    }
    return name.endsWith("\\") ? name + "\"\"" : name;
  }

  private String expanded(String field, Path file, int depth) {
    return NAME.matcher(field)
        .results()
        .map(MatchResult::group)
        .flatMap(it ->
            it.matches("(?s)@.+")
                ? records(beside(file, it.substring(1)), false, depth + 1).flatMap(List::stream)
                : Stream.of(closed(it)))
        .collect(Collectors.joining(","));
  }

  private Stream<List<String>> included(List<String> fields, Path file, int depth) {
    var target = beside(file, fields.getLast());
    return switch (fields.getFirst()) {
      case "include" -> records(target, false, depth + 1);
      case "include_if_exists" -> records(target, true, depth + 1);
      case "include_dir" ->
          server.column("SELECT pg_ls_dir(%s)".formatted(Sql.literal(target.toString()))).stream()
              .filter(it -> it.matches("[^.].*\\.conf"))
              .sorted()
              .flatMap(it -> records(target.resolve(it), false, depth + 1));
      default -> Stream.of(fields);
    };
  }

  private static Path beside(Path file, String name) {
    return file.resolveSibling(name.replace("\"", ""));
  }
}
