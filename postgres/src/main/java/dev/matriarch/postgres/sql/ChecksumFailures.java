package dev.matriarch.postgres.sql;

import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.model.PlainText;
import dev.matriarch.protocol.status.text.DisplayText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Reads whether a server has met pages with invalid checksums. */
public final class ChecksumFailures {
  /** PostgreSQL keeps the count after a repair, so only recent failures are taken. */
  private static final String SQL =
      """
      SELECT coalesce('database ' || quote_ident(datname), 'the shared catalogs')
        FROM pg_stat_database WHERE checksum_last_failure > now() - interval '24 h' ORDER BY datname\
      """;

  private ChecksumFailures() {}

  public static Optional<Condition> condition(Connection connection) throws SQLException {
    var places = Sql.rows(connection, SQL, row -> PlainText.line(row.getString(1)));
    return Optional.of(places)
        .filter(it -> !it.isEmpty())
        .map(it -> "has read pages with invalid checksums in " + String.join(", ", it))
        .map(DisplayText::shortened)
        .map(ConditionCode.DAMAGED_PAGES::of)
        .map(it ->
            it.advise(
                "Check its disk. Then reinitialize it; if it is the leader, switch over first"));
  }
}
