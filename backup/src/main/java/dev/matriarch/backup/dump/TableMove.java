package dev.matriarch.backup.dump;

import dev.matriarch.backup.dump.RequiredObjects.Required;
import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Moves tables into new schemas of the copy, because pg_restore cannot rename them. Each former
 * schema gets its own, so that no names collide.
 */
final class TableMove {
  private static final String TABLES =
      """
      SELECT relnamespace::regnamespace, oid::regclass, relpersistence FROM pg_class
      WHERE oid = ANY (?::oid[]) ORDER BY array_position(?::oid[], oid), oid
      """;

  private static final String EXTENSIONS =
      """
      SELECT extname, nspname FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace
      WHERE e.oid = ANY (?::oid[]) ORDER BY e.oid
      """;

  private static final String UNTRUSTED_OWNER =
      """
      SELECT proowner::regrole FROM pg_proc p JOIN pg_roles r ON r.oid = proowner
      WHERE p.tableoid = ?::oid AND p.oid = ?::oid AND NOT rolsuper
      """;

  /**
   * @param tables the new names of the requested tables, by their former ones
   * @param count includes partitions
   * @param extensions those that the database lacks
   */
  record Moved(
      Map<String, String> tables,
      int count,
      List<LoadCommands.Extension> extensions,
      List<String> notes) {}

  private final Connection connection;
  private final String name;
  private final Map<String, String> schemas = new HashMap<>();
  private final List<String> notes = new ArrayList<>();

  /** The new schemas' names begin with {@code name}, which needs no quotes. */
  TableMove(Connection connection, String name) {
    this.connection = connection;
    this.name = name;
  }

  /** {@code live} are the {@link LiveCatalog#definitions}. */
  Moved run(List<NameLookup.Table> requested, Set<String> live) throws SQLException, DumpRefusal {
    var oids = requested.stream().map(NameLookup.Table::oid).toList();
    var isolation = TableIsolation.of(connection, oids);
    var tables =
        Sql.rows(connection, TABLES, Sql::columns, isolation.tables(), Statements.array(oids));
    if (tables.stream().anyMatch(it -> it.getFirst().equals("_timescaledb_internal"))) {
      throw new DumpRefusal(
          "a dump of a hypertable would lack its compressed rows. Restore without --dump, and"
              + " export a query with psql's \\copy.");
    }
    note(
        "These unlogged tables are empty, because backups do not contain their rows",
        tables.stream().filter(it -> it.getLast().equals("u")).map(it -> it.get(1)).toList());
    note("These are left out, because they use other objects", isolation.run());
    var missing = RequiredObjects.missing(connection, isolation.tables(), live);
    for (var object : missing) {
      requireTrusted(object);
    }
    note(
        "These are loaded as NOT VALID, because they call a function that is not immutable",
        isolation.deferChecks());
    for (var table : tables) {
      move("table " + table.get(1), table.getFirst());
    }
    var copied = missing.stream().filter(it -> !it.isExtension()).toList();
    // The identity of a function includes the types of its arguments, so it may just have changed.
    for (var object : copied) {
      var current =
          Sql.value(
              connection,
              "SELECT identity FROM pg_identify_object(?::oid, ?::oid, 0)",
              object.catalog(),
              object.oid());
      move(object.kind() + " " + current.orElseThrow(), object.schema());
    }
    note(
        "The new schema has its own copy of these, because the database lacks or has changed them",
        copied.stream().map(Required::description).toList());
    var names = new HashMap<String, String>();
    for (var table : requested) {
      names.put(
          table.qualified(),
          Sql.value(connection, "SELECT ?::oid::regclass", table.oid()).orElseThrow());
    }
    return new Moved(names, tables.size(), extensions(missing), notes);
  }

  /** A partition key or a range type cannot do without its function, and the load calls it. */
  private void requireTrusted(Required object) throws SQLException, DumpRefusal {
    var owner = Sql.value(connection, UNTRUSTED_OWNER, object.catalog(), object.oid());
    if (owner.isPresent()) {
      throw new DumpRefusal(
          "loading the tables would run %s of role %s as the superuser. If a partition key uses it, name the partitions with --table. Otherwise, if you trust that role, dump the whole database."
              .formatted(object.description(), owner.get()));
    }
  }

  private List<LoadCommands.Extension> extensions(List<Required> missing) throws SQLException {
    var oids = missing.stream().filter(Required::isExtension).map(Required::oid).toList();
    return Sql.rows(
        connection,
        EXTENSIONS,
        row -> new LoadCommands.Extension(row.getString(1), row.getString(2)),
        Statements.array(oids));
  }

  private void move(String object, String formerSchema) throws SQLException {
    var schema = schemas.get(formerSchema);
    if (schema == null) {
      schema = schemas.isEmpty() ? name : name + "_" + (schemas.size() + 1);
      Sql.execute(connection, "CREATE SCHEMA " + schema);
      schemas.put(formerSchema, schema);
    }
    Sql.execute(connection, "ALTER %s SET SCHEMA %s".formatted(object, schema));
  }

  private void note(String sentence, List<String> objects) {
    if (!objects.isEmpty()) {
      notes.add("%s: %s.".formatted(sentence, NameLookup.abridged(objects)));
    }
  }
}
