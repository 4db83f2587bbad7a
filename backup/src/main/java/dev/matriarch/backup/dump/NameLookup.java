package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Finds the database and the tables that the operator has named. It changes nothing. */
record NameLookup(Connection connection) {
  private static final int LISTED_MAX = 10;
  private static final String IF_DROPPED =
      "If it had already been dropped, choose an earlier target; `matriarch restore --list-drops`"
          + " shows the drops.";
  private static final String INVALID_NAME = "22023";

  /** A database that an interrupted DROP has left has the limit -2. */
  private static final String DATABASES =
      "SELECT datname FROM pg_database WHERE datconnlimit <> -2 AND datname <> 'template0'";

  private static final String TABLES =
      """
      SELECT c.oid, nspname, relname, c.oid::regclass
      FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND c.oid >= 16384
      ORDER BY relispartition, nspname, relname
      """;

  /** {@code qualified} is quoted as in SQL. */
  record Table(String oid, String schema, String name, String qualified) {}

  void requireDatabase(String name) throws SQLException, DumpRefusal {
    var all = new Statements(connection).texts(DATABASES);
    if (!all.contains(name)) {
      throw new DumpRefusal(
          "database \"%s\" does not exist at the target. Databases: %s. %s"
              .formatted(name, listed(all, name), IF_DROPPED));
    }
  }

  /** A name is read as in SQL, or else literally. Without a schema it must be unique. */
  List<Table> tables(List<String> names) throws SQLException, DumpRefusal {
    var all =
        Sql.rows(
            connection,
            TABLES,
            row ->
                new Table(row.getString(1), row.getString(2), row.getString(3), row.getString(4)));
    var chosen = new ArrayList<Table>();
    for (var name : names) {
      var found = matches(all, name);
      if (found.size() == 1) {
        chosen.add(found.getFirst());
      } else if (found.isEmpty()) {
        throw new DumpRefusal(
            "table %s does not exist at the target. %s %s"
                .formatted(
                    name,
                    all.isEmpty()
                        ? "The database has no tables."
                        : "Tables: %s.".formatted(listed(qualified(all), name)),
                    IF_DROPPED));
      } else {
        throw new DumpRefusal(
            "several schemas have a table %s. Choose one of: %s."
                .formatted(name, listed(qualified(found), name)));
      }
    }
    return chosen.stream().distinct().toList();
  }

  private List<Table> matches(List<Table> all, String text) throws SQLException {
    var parts = parse(text);
    var found =
        all.stream()
            .filter(it ->
                parts.equals(List.of(it.name())) || parts.equals(List.of(it.schema(), it.name())))
            .toList();
    if (!found.isEmpty()) {
      return found;
    }
    return all.stream()
        .filter(it -> text.equals(it.name()) || text.equals(it.schema() + "." + it.name()))
        .toList();
  }

  private List<String> parse(String text) throws SQLException {
    try {
      return new Statements(connection).texts("SELECT unnest(parse_ident(?))", text);
    } catch (SQLException e) {
      if (INVALID_NAME.equals(e.getSQLState())) {
        return List.of();
      }
      throw e;
    }
  }

  private static List<String> qualified(List<Table> tables) {
    return tables.stream().map(Table::qualified).toList();
  }

  /** The names that are most like the wanted one. */
  private static String listed(List<String> names, String wanted) {
    return abridged(
        names.stream().sorted(Comparator.comparingLong(it -> -likeness(it, wanted))).toList());
  }

  static String abridged(List<String> names) {
    var shown = String.join(", ", names.subList(0, Math.min(LISTED_MAX, names.size())));
    return names.size() > LISTED_MAX
        ? "%s and %d more".formatted(shown, names.size() - LISTED_MAX)
        : shown;
  }

  /** The number of letter pairs that both have. */
  private static long likeness(String name, String wanted) {
    var one = name.toLowerCase(Locale.ROOT);
    var other = wanted.toLowerCase(Locale.ROOT);
    return IntStream.range(1, other.length())
        .filter(it -> one.contains(other.substring(it - 1, it + 1)))
        .count();
  }
}
