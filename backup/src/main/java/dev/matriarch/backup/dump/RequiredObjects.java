package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds what isolated tables cannot be created without, and the live database lacks or has changed:
 * types, collations, extensions, and the functions of partition keys.
 */
final class RequiredObjects {
  /**
   * What the objects and their parts depend on. A member of an extension is replaced by the
   * extension, an array type by its element, and a row type by its table.
   */
  private static final String DEPENDENCIES =
      """
      WITH RECURSIVE whole(classid, objid) AS (SELECT ?::oid, unnest(?::oid[])),
      part AS (
        TABLE whole
        UNION SELECT d.classid, d.objid FROM part p
        JOIN pg_depend d ON (refclassid, refobjid) = (p.classid, p.objid) AND deptype IN ('a', 'i')
        WHERE d.classid = ANY ('{pg_class,pg_constraint,pg_attrdef}'::regclass[])),
      used(classid, objid) AS (
        SELECT refclassid, refobjid FROM part JOIN pg_depend USING (classid, objid)
        WHERE deptype = 'n' AND refobjid >= 16384 AND refclassid <> 'pg_namespace'::regclass
        UNION SELECT refclassid, refobjid FROM used JOIN pg_depend USING (classid, objid)
        WHERE deptype IN ('i', 'e') AND objsubid = 0)
      SELECT classid, objid, type, schema, identity FROM used u, pg_identify_object(classid, objid, 0)
      WHERE (classid, objid) NOT IN (TABLE part) AND NOT EXISTS (
        SELECT FROM pg_depend d WHERE (d.classid, d.objid, objsubid) = (u.classid, u.objid, 0) AND deptype IN ('i', 'e'))
      ORDER BY type, identity
      """;

  private static final String PG_CLASS = "1259";

  /** {@code kind}, {@code schema} and {@code identity} are written as in SQL. */
  record Required(String catalog, String oid, String kind, String schema, String identity) {
    boolean isExtension() {
      return kind.equals("extension");
    }

    String description() {
      return kind + " " + identity;
    }
  }

  private final Connection connection;
  private final String tables;
  private final Map<Required, Boolean> isLive = new HashMap<>();
  private final List<List<String>> unchanged;
  private final List<Required> missing = new ArrayList<>();

  private RequiredObjects(Connection connection, String tables, Set<String> live)
      throws SQLException {
    this.connection = connection;
    this.tables = tables;
    unchanged =
        Sql.rows(connection, LiveCatalog.DEFINITIONS, Sql::columns).stream()
            .filter(it -> live.contains(it.getFirst()))
            .map(it -> it.subList(1, it.size()))
            .toList();
  }

  /**
   * @param tables their OIDs, as a {@link Statements#array}
   * @param live the {@link LiveCatalog#definitions}
   */
  static List<Required> missing(Connection connection, String tables, Set<String> live)
      throws SQLException, DumpRefusal {
    var search = new RequiredObjects(connection, tables, live);
    var _ = search.hasAllDependencies(PG_CLASS, tables);
    return search.missing;
  }

  private boolean hasAllDependencies(String catalog, String oids) throws SQLException, DumpRefusal {
    var hasAll = true;
    for (var row : Sql.rows(connection, DEPENDENCIES, Sql::columns, catalog, oids)) {
      hasAll &= isLive(new Required(row.get(0), row.get(1), row.get(2), row.get(3), row.get(4)));
    }
    return hasAll;
  }

  private boolean isLive(Required object) throws SQLException, DumpRefusal {
    var known = isLive.putIfAbsent(object, true); // a base type and its functions form a cycle
    if (known != null) {
      return known;
    }
    if (object.catalog().equals(PG_CLASS) && !object.kind().equals("sequence")) {
      if (Sql.value(connection, "SELECT 1 WHERE ?::oid = ANY (?::oid[])", object.oid(), tables)
          .isEmpty()) {
        throw new DumpRefusal(
            "the tables use the row type of %s. Name it with --table too, or dump the whole database."
                .formatted(object.description()));
      }
      isLive.put(object, false);
      return false;
    }
    var hasAll =
        object.isExtension()
            || hasAllDependencies(object.catalog(), Statements.array(List.of(object.oid())));
    if (hasAll && unchanged.contains(List.of(object.catalog(), object.oid()))) {
      return true;
    }
    isLive.put(object, false);
    missing.add(object);
    return false;
  }
}
