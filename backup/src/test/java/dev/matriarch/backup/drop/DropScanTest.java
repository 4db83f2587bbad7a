package dev.matriarch.backup.drop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.wal.SegmentRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("postgres")
final class DropScanTest {
  private static final String SETUP =
      """
      CREATE TABLE orders (id serial PRIMARY KEY, note text)
      CREATE TABLE items (id int PRIMARY KEY REFERENCES orders, note text)
      CREATE TABLE kept (id int PRIMARY KEY, note text)
      CREATE DATABASE shop
      SELECT pg_switch_wal()
      CHECKPOINT
      """;

  private static final String STATEMENTS =
      """
      CREATE TEMPORARY TABLE scratch (n int); DROP TABLE scratch
      VACUUM FULL kept
      REINDEX TABLE kept
      ALTER TABLE kept SET TABLESPACE other
      CREATE INDEX extra ON kept (note)
      DROP INDEX extra
      BEGIN; DROP TABLE items; ROLLBACK
      TRUNCATE items
      SELECT pg_logical_emit_message(false, 'spans two segments', repeat('x', 17000000))
      BEGIN; SAVEPOINT s; DROP TABLE items; RELEASE s; COMMIT
      CREATE TABLE young (n int)
      GRANT SELECT ON young TO PUBLIC
      ALTER TABLE young RENAME TO "Größe; 'x'"
      BEGIN; DROP TABLE "Größe; 'x'"; TRUNCATE orders; PREPARE TRANSACTION 'p'
      COMMIT PREPARED 'p'
      DROP DATABASE shop
      """;

  @ParameterizedTest
  @MethodSource("compressions")
  void dropsAndTruncationsAreNamedAndMaintenanceIsLeftOut(String compression) throws Exception {
    var began = Instant.now().minusSeconds(1);

    var drops = scan(compression);

    assertThat(drops.stream().map(DropScanTest::describe))
        .containsExactly(
            "dropped [], truncated [items]",
            "dropped [items], truncated []",
            "dropped [Größe; 'x'], truncated [orders]",
            "database shop");
    assertThat(drops).allSatisfy(it -> assertThat(it.at()).isBetween(began, Instant.now()));
  }

  static List<String> compressions() {
    return TestInstance.BINARIES.version().major() < 15
        ? List.of("off", "on")
        : List.of("off", "pglz", "lz4", "zstd");
  }

  private static String describe(Drop drop) {
    return switch (drop) {
      case Drop.Database it -> "database " + it.name().orElse("without a name");
      case Drop.Tables it ->
          "dropped %s, truncated %s%s"
              .formatted(
                  it.dropped().stream().map(Drop.Table::name).toList(),
                  it.truncated().stream().map(Drop.Table::name).toList(),
                  it.hasUnnamed() ? ", and others" : "");
    };
  }

  /** Begins after the tables were created, so their names come from page images. */
  private static List<Drop> scan(String compression) throws IOException, SQLException {
    try (var server = TestInstance.create()) {
      server.configure("wal_compression", compression);
      server.configure("wal_keep_size", "1GB");
      server.configure("max_prepared_transactions", "1");
      server.primary();
      var space = Files.createDirectory(server.root.resolve("space"));
      Files.setOwner(space, Files.getOwner(server.dataDir));
      run(server, "CREATE TABLESPACE other LOCATION '%s'".formatted(space));
      var first = run(server, SETUP);
      var last = run(server, STATEMENTS);
      server.stop(PgStop.Mode.FAST);
      var scan = new DropScan(TestInstance.BINARIES.version().major());
      var wal = server.dataDir.resolve("pg_wal");
      for (var it = first; it <= last; it++) {
        SegmentRecords.read(
            wal.resolve("00000001%016X".formatted(it)),
            wal.resolve("00000001%016X".formatted(it + 1)),
            scan::read);
      }
      return scan.drops();
    }
  }

  /** Returns the number of the current segment. */
  private static long run(TestInstance server, String lines) throws SQLException {
    try (var connection = server.connect();
        var statement = connection.createStatement()) {
      for (var sql : lines.lines().toList()) {
        statement.execute(sql);
      }
      var row = statement.executeQuery("SELECT pg_walfile_name(pg_current_wal_lsn())");
      assertThat(row.next()).isTrue();
      return Long.parseLong(row.getString(1).substring(8), 16);
    }
  }
}
