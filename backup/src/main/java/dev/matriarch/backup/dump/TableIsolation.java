package dev.matriarch.backup.dump;

import dev.matriarch.postgres.connection.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Cuts, in the copy, every tie of some tables to other tables and to users' functions. Loading them
 * then locks no live table, and runs no code that could change one.
 *
 * @param tables their OIDs, as a {@link Statements#array}
 */
record TableIsolation(Connection connection, String tables) {
  private static final String WITH_DESCENDANTS =
      """
      WITH RECURSIVE family(oid) AS (
        SELECT unnest(?::oid[])
        UNION SELECT inhrelid FROM family JOIN pg_inherits ON inhparent = family.oid
          JOIN pg_class c ON c.oid = inhrelid AND relkind <> 'f' AND relpersistence <> 't')
      SELECT oid FROM family
      """;

  private static final String CHOSEN = "WITH chosen(oid) AS (SELECT unnest(?::oid[]))\n";

  /**
   * The checks that call a function which is not immutable, and so can run a query, as query_to_xml
   * does. PostgreSQL allows none in the other expressions that a load evaluates.
   */
  private static final String MUTABLE =
      """
      , mutable AS (
        SELECT c.oid FROM pg_constraint c, regexp_matches(conbin::text, ':(?:op)?funcid ([0-9]+)', 'g') call
        JOIN pg_proc p ON p.oid = call[1]::oid WHERE provolatile <> 'i')
      """;

  /** pg_restore adds such a check after the rows. No command marks one as not valid. */
  private static final String INVALIDATION =
      """
      UPDATE pg_constraint SET convalidated = false
      WHERE conrelid IN (TABLE chosen) AND oid IN (TABLE mutable) AND convalidated
      RETURNING CASE coninhcount WHEN 0 THEN pg_describe_object(tableoid, oid, 0) ELSE '' END
      """;

  /** A partition has the keys of its ancestors, and cannot be detached while one refers to it. */
  private static final String FOREIGN_KEYS =
      """
      , related AS (SELECT oid FROM chosen UNION SELECT pg_partition_ancestors(oid) FROM chosen)
      SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname) FROM pg_constraint
      WHERE contype = 'f' AND conparentid = 0 AND (conrelid IN (TABLE related) OR confrelid IN (TABLE related))
      """;

  private static final String RELATIVES =
      """
      SELECT format(CASE WHEN relispartition THEN 'ALTER TABLE %2$s DETACH PARTITION %1$s'
        ELSE 'ALTER TABLE %s NO INHERIT %s' END, inhrelid::regclass, inhparent::regclass)
      FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
      WHERE (inhrelid IN (TABLE chosen)) <> (inhparent IN (TABLE chosen)) AND relpersistence <> 't'
      """;

  /** Row security stays enabled, so that without its policies it hides every row. */
  private static final String BEHAVIOR =
      """
      SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger
      WHERE tgrelid IN (TABLE chosen) AND NOT tgisinternal AND tgparentid = 0
      UNION ALL
      SELECT format('DROP RULE %I ON %s', rulename, ev_class::regclass) FROM pg_rewrite WHERE ev_class IN (TABLE chosen)
      UNION ALL
      SELECT format('DROP POLICY %I ON %s', polname, polrelid::regclass) FROM pg_policy WHERE polrelid IN (TABLE chosen)
      UNION ALL
      SELECT format('ALTER TABLE %s NOT OF', oid::regclass) FROM pg_class WHERE oid IN (TABLE chosen) AND reloftype <> 0
      UNION ALL
      SELECT format('ALTER EXTENSION %I DROP TABLE %s', extname, objid::regclass)
      FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
      WHERE classid = 'pg_class'::regclass AND objid IN (TABLE chosen) AND deptype = 'e'
      """;

  /**
   * The objects that use a function, sequence or other relation that is not the tables' own, or an
   * extension's. Before PostgreSQL 15 a generated column has the dependencies of its expression.
   * Loading checks a domain's constraint also if it is not validated.
   */
  private static final String DEPENDENT_PARTS =
      """
      , own AS (TABLE chosen UNION SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass
        AND refclassid = classid AND refobjid IN (TABLE chosen) AND deptype IN ('a', 'i')),
      dependent AS (
        SELECT classid, objid, objsubid FROM pg_depend d
        WHERE deptype IN ('n', 'a') AND refobjid >= 16384
        AND refclassid <> ALL ('{pg_type,pg_collation,pg_namespace,pg_extension,pg_constraint}'::regclass[])
        AND NOT (refclassid = 'pg_class'::regclass AND refobjid IN (TABLE own))
        AND (refclassid, refobjid) NOT IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e'))
      SELECT format('ALTER TABLE %s DROP CONSTRAINT %I', conrelid::regclass, conname), pg_describe_object(tableoid, oid, 0)
      FROM pg_constraint WHERE conrelid IN (TABLE chosen) AND coninhcount = 0 AND conparentid = 0
      AND ((tableoid, oid, 0) IN (TABLE dependent) OR ('pg_class'::regclass::oid, conindid, 0) IN (TABLE dependent))
      UNION ALL
      SELECT format('DROP INDEX IF EXISTS %s', oid::regclass), pg_describe_object(c.tableoid, oid, 0)
      FROM pg_class c JOIN pg_index ON indexrelid = oid
      WHERE indrelid IN (TABLE chosen) AND NOT relispartition AND (c.tableoid, oid, 0) IN (TABLE dependent)
      UNION ALL
      SELECT format(CASE attgenerated WHEN '' THEN 'ALTER TABLE ONLY %s ALTER %I DROP DEFAULT'
        ELSE 'ALTER TABLE %s ALTER %I DROP EXPRESSION' END, adrelid::regclass, attname), pg_describe_object(d.tableoid, oid, 0)
      FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
      WHERE adrelid IN (TABLE chosen) AND (attgenerated = '' OR attinhcount = 0)
      AND ((d.tableoid, oid, 0) IN (TABLE dependent) OR ('pg_class'::regclass::oid, adrelid, adnum::int) IN (TABLE dependent))
      UNION ALL
      SELECT format('ALTER DOMAIN %s DROP CONSTRAINT %I', contypid::regtype, conname), ''
      FROM pg_constraint WHERE contypid >= 16384
      AND (NOT convalidated OR oid IN (TABLE mutable) OR (tableoid, oid, 0) IN (TABLE dependent))
      UNION ALL
      SELECT format('ALTER DOMAIN %s DROP DEFAULT', oid::regtype), ''
      FROM pg_type WHERE typtype = 'd' AND typdefaultbin IS NOT NULL AND (tableoid, oid, 0) IN (TABLE dependent)
      """;

  /** A table brings its partitions and inheritance children, whose rows its queries return. */
  static TableIsolation of(Connection connection, List<String> oids) throws SQLException {
    var family = new Statements(connection).texts(WITH_DESCENDANTS, Statements.array(oids));
    return new TableIsolation(connection, Statements.array(family));
  }

  /** Returns the constraints, indexes and defaults that it has dropped from the tables. */
  List<String> run() throws SQLException {
    for (var query : List.of(FOREIGN_KEYS, RELATIVES, BEHAVIOR)) {
      new Statements(connection).executeEach(CHOSEN + query, tables);
    }
    var parts = Sql.rows(connection, CHOSEN + MUTABLE + DEPENDENT_PARTS, Sql::columns, tables);
    for (var part : parts) {
      Sql.execute(connection, part.getFirst());
    }
    return parts.stream().map(List::getLast).filter(it -> !it.isEmpty()).toList();
  }

  /** Keeps the load from evaluating the checks that could run a query, and returns them. */
  List<String> deferChecks() throws SQLException {
    return new Statements(connection)
        .texts(CHOSEN + MUTABLE + INVALIDATION, tables).stream()
            .filter(it -> !it.isEmpty())
            .toList();
  }
}
