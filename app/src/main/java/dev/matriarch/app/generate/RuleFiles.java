package dev.matriarch.app.generate;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.app.cli.client.CliFailure;
import dev.matriarch.postgres.connection.Sql;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads {@code pg_hba.conf} or {@code pg_ident.conf} into lines that refer to no other file. */
record RuleFiles(ServerQueries server, int major) {
  private static final Pattern NAME = Pattern.compile("(?:\"[^\"]*+\"|[^\\s\",#]++)++");
  private static final Pattern FIELD = Pattern.compile("#.*|%1$s(?:,\\s*%1$s)*+".formatted(NAME));

  /** PostgreSQL's own limit. */
  private static final int DEPTH_MAX = 10;

  /** The server also runs without {@code pg_ident.conf}. */
  List<String> lines(String parameter) {
    return records(Path.of(server.setting(parameter)), true, 0)
        .map(it -> String.join(" ", it))
        .toList();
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
    var text = new String(HexFormat.of().parseHex(hex), UTF_8);
    return (major >= 14 ? text.replaceAll("\\\\\\r?\\n", "") : text)
        .lines()
        .map(line ->
            FIELD
                .matcher(line)
                .results()
                .map(MatchResult::group)
                .filter(it -> !it.startsWith("#"))
                .map(it -> expanded(it, file, depth))
                .toList())
        .filter(it -> !it.isEmpty())
        .flatMap(it -> it.size() == 2 && major >= 16 ? included(it, file, depth) : Stream.of(it));
  }

  private String expanded(String field, Path file, int depth) {
    return NAME.matcher(field)
        .results()
        .map(MatchResult::group)
        .flatMap(it ->
            it.matches("@.+")
                ? records(beside(file, it.substring(1)), false, depth + 1).flatMap(List::stream)
                : Stream.of(it))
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
