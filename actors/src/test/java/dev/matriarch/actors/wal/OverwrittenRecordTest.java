package dev.matriarch.actors.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.wal.WalFiles;
import dev.matriarch.protocol.model.Lsn;
import java.nio.file.Files;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The page flag that abandons an incomplete record differs between versions. */
@Tag("wal")
class OverwrittenRecordTest {
  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {ServerTraits.OLDEST, 18, ServerTraits.NEWEST})
  void commitsAfterItAreFoundBeforeTheyAreReplayed(int version) throws Exception {
    var server = WalScene.server("a", TestPrograms.unpacked("postgresql", "" + version));
    try (var host = server.host()) {
      WalStatesTest.initialize(server);
      server.start();
      var last =
          host.query(
              "SELECT pg_walfile_name(pg_logical_emit_message(true, '', repeat('x', 1500000)))");
      server.stop(PgStop.Mode.IMMEDIATE);
      Files.delete(host.dataDir().resolve("pg_wal").resolve(last));
      var control = host.dataDir().resolve("global/pg_control");
      var beforeReplay = Files.readAllBytes(control);
      server.start();
      host.execute("INSERT INTO t VALUES (1)");
      var flushed = Lsn.parse(host.query("SELECT pg_current_wal_flush_lsn()"));
      server.stop(PgStop.Mode.IMMEDIATE);
      Files.write(control, beforeReplay);

      assertThat(new WalFiles(host.dataDir()).end(Optional.empty()).position().lsn())
          .isGreaterThanOrEqualTo(flushed);
    }
  }
}
