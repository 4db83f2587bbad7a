package dev.matriarch.postgres.prewarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class HotBlockScanTest {
  private static final String OBJECTS =
      "SELECT (SELECT count(*) FROM pg_proc) + (SELECT count(*) FROM pg_namespace)";

  private final HotBlockScan scan = new HotBlockScan();

  @Test
  void sharedBuffersComeBeforeThePageCacheAndNothingIsCreated() throws Exception {
    try (var server = TestInstance.in(Files.createTempDirectory("matriarch-on-disk"))) {
      assumeFalse(Files.getFileStore(server.root).type().equals("tmpfs"), "tmpfs evicts nothing");
      server.configure("autovacuum", "off");
      server.primary();
      var space = Files.createDirectory(server.root.resolve("space"));
      Files.setOwner(space, Files.getOwner(server.dataDir));
      server.execute("CREATE TABLESPACE space LOCATION '%s'".formatted(space));
      server.execute(
          """
          CREATE TABLE t WITH (fillfactor = 10) TABLESPACE space
            AS SELECT repeat('x', 900) FROM generate_series(1, 500);
          CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN ASSERT false; END';
          CREATE EVENT TRIGGER no_ddl ON ddl_command_start EXECUTE FUNCTION refuse()
          """);
      var path = server.query("SELECT pg_relation_filepath('t')");
      var objects = server.query(OBJECTS);
      server.stop(PgStop.Mode.FAST);
      server.primary();
      server.execute("SELECT * FROM t WHERE ctid IN ('(3,1)', '(400,1)')");
      CacheWarmerTest.evict(server.dataDir.resolve(path));
      try (var file = new CachedFile(server.dataDir.resolve(path), 8192)) {
        file.read(BitSet.valueOf(new byte[] {0b11000}));
      }

      assertThat(blocks(server, path)).containsExactly("{3, 400}", "{4}");
      assertThat(server.query(OBJECTS)).isEqualTo(objects);

      TestHost.eventually(
          "a scan of the idle server that writes no WAL",
          () -> {
            var before = server.query("SELECT pg_current_wal_insert_lsn()");
            assertThat(blocks(server, path)).startsWith("{3, 400}");
            return server.query("SELECT pg_current_wal_insert_lsn()").equals(before);
          });
    }
  }

  @Test
  void aStandbyLeaderListsItsPageCache() throws Exception {
    try (var server = TestInstance.create()) {
      server.standby();
      assertThat(blocks(server, server.query("SELECT pg_relation_filepath('pg_class')")))
          .hasSize(1);
    }
  }

  private List<String> blocks(TestInstance server, String path) throws Exception {
    var login =
        PgConnection.to(
            new Endpoint("127.0.0.1", server.port),
            new PostgresSettings.Credentials("postgres", Optional.empty()));
    var found = new ArrayList<String>();
    try (var cursor = scan.run(login, server.dataDir).open()) {
      for (var entry = cursor.next(); entry.isPresent(); entry = cursor.next()) {
        entry
            .filter(it -> it.path().equals(path))
            .ifPresent(it -> found.add(it.blocks().toString()));
      }
    }
    return found;
  }
}
