package dev.matriarch.multijvm.upgrade;

import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * At 100 percent: 20,000 tables in 50 databases, 20,000 large objects and a table of 1,100 MB. Each
 * database has extensions, and a partitioned table that reaches into a tablespace.
 */
record GrownDatabase(int percent) {
  private static final String TENANT =
      """
      CREATE EXTENSION amcheck;
      CREATE EXTENSION hstore;
      CREATE EXTENSION pg_trgm;
      CREATE TABLE events (id bigserial PRIMARY KEY, tags hstore, body text) PARTITION BY HASH (id);
      CREATE TABLE events0 PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 0);
      CREATE TABLE events1 PARTITION OF events FOR VALUES WITH (MODULUS 2, REMAINDER 1) TABLESPACE cold;
      CREATE INDEX ON events USING gin (body gin_trgm_ops);
      INSERT INTO events (tags, body) SELECT hstore('n', n::text), md5(n::text) FROM generate_series(1, 100) n;
      SELECT format('CREATE TABLE t%s (n int %s); INSERT INTO t%1$s VALUES (%1$s)', n, CASE WHEN n % 4 = 0 THEN 'PRIMARY KEY' END)
      FROM generate_series(3, :objects) n \\gexec
      SELECT count(lo_from_bytea(0, int4send(n))) FROM generate_series(1, :objects) n;
      VACUUM events;
      ANALYZE;
      """;

  /** One row of the large table fills a page, and needs little WAL. */
  private static final String ALL =
      """
      CREATE TABLESPACE cold LOCATION :'location';
      CREATE DATABASE tenant1;
      \\connect tenant1
      %s
      \\connect postgres
      SELECT format('CREATE DATABASE tenant%%s TEMPLATE tenant1 STRATEGY file_copy', n)
      FROM generate_series(2, :databases) n \\gexec
      \\connect tenant1
      CREATE TABLE large (n int PRIMARY KEY, filler text) WITH (fillfactor = 10) TABLESPACE cold;
      INSERT INTO large SELECT generate_series(1, :megabytes * 128), repeat('x', 500);
      VACUUM (FREEZE, ANALYZE) large;
      CHECKPOINT;
      """
          .formatted(TENANT);

  private static final String TENANT_CONTENT =
      """
      SELECT md5(string_agg(e::text, '' ORDER BY id)) FROM events e;
      SELECT md5(string_agg(lo_get(oid), '' ORDER BY oid)) FROM pg_largeobject_metadata;
      SELECT format('SELECT sum(n) FROM (%s) t', string_agg('TABLE t' || n, ' UNION ALL '))
      FROM generate_series(3, :objects) n \\gexec
      """;

  /** Returns a script for psql. */
  String creation(Path tablespace) {
    return variables() + "\\set location '%s'\n".formatted(tablespace) + ALL;
  }

  /** Returns a script for psql that prints a digest of all tables and large objects. */
  String digest() {
    return IntStream.rangeClosed(1, databases())
        .mapToObj(it -> "\\connect tenant%d\n%s".formatted(it, TENANT_CONTENT))
        .collect(
            Collectors.joining("", variables(), "\\connect tenant1\nSELECT sum(n) FROM large;\n"));
  }

  private int databases() {
    return Math.max(2, percent / 2);
  }

  private String variables() {
    return "\\set databases %d\n\\set objects %d\n\\set megabytes %d\n"
        .formatted(databases(), 200 * percent / databases(), 11 * percent);
  }
}
