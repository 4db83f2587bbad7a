package dev.matriarch.postgres.conf;

import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the lines of {@code pg_hba.conf} with which PostgreSQL would not start. */
public final class HbaCheck {
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);

  /**
   * A line that was parsed has a type, and its error is only a warning. An invalid option is not
   * quoted, because it may be a password.
   */
  private static final String INVALID =
      "SELECT line_number, regexp_replace(error, '(name=value format): .*', '\\1') FROM"
          + " pg_hba_file_rules WHERE type IS NULL";

  /** The line itself is left out: it may hold a password. */
  public record Invalid(int line, String error) {
    public String in(String source) {
      return "%s, line %d: %s".formatted(source, line, error);
    }
  }

  private HbaCheck() {}

  /** Has the server check the file on disk, loaded or not; empty if the server does not respond. */
  public static Optional<List<Invalid>> byServer(PgConnection server) {
    try (var connection = server.open(PgConnection.SHORT_JOB, QUERY_TIMEOUT)) {
      return Optional.of(
          Sql.rows(connection, INVALID, row -> new Invalid(row.getInt(1), row.getString(2))));
    } catch (SQLException _) {
      return Optional.empty();
    }
  }

  /**
   * Checks the syntax of configured lines without a server. The options of a method are not
   * checked.
   */
  public static List<Invalid> bySyntax(List<String> configured) {
    var invalid = new ArrayList<Invalid>();
    var lines = String.join("\n", configured).lines().toList();
    for (var last = 0; last < lines.size(); last++) {
      var first = last;
      while (lines.get(last).endsWith("\\") && last + 1 < lines.size()) {
        last++;
      }
      var records = HbaRule.records(String.join("\n", lines.subList(first, last + 1)));
      if (records.stream().anyMatch(it -> HbaRule.parse(it).isEmpty())) {
        invalid.add(new Invalid(first + 1, "invalid connection type, address or method"));
      }
    }
    return invalid;
  }
}
