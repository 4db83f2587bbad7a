package dev.matriarch.upgrade;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgVersion;
import java.nio.file.Files;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class UpgradedDatabasesTest {
  private static long deadline() {
    return HostClock.bootMillis() + 600_000;
  }

  @Test
  void partitionedTablesGetStatistics() throws Exception {
    try (var host = new TestHost("a")) {
      assertDone(
          host.postgres.initialise(host.dynamic(), UpgradedDatabasesTest::deadline, _ -> {}));
      host.execute(
          """
          CREATE TABLE "Root" (n int) PARTITION BY LIST (n);
          CREATE TABLE branch PARTITION OF "Root" DEFAULT PARTITION BY LIST (n);
          CREATE TABLE leaf PARTITION OF branch DEFAULT;
          INSERT INTO leaf VALUES (1)
          """);

      new UpgradedDatabases(host.postgres).analyze(PgVersion.majorOf(host.dataDir()).orElseThrow());

      assertThat(host.query("SELECT count(*) FROM pg_stats WHERE schemaname = 'public'"))
          .isEqualTo("3");
    }
  }

  @Test
  void aStandbyFindsAnUnreadableTable() throws Exception {
    try (var host = new TestHost("a")) {
      assertDone(
          host.postgres.initialise(host.dynamic(), UpgradedDatabasesTest::deadline, _ -> {}));
      host.execute("CREATE UNLOGGED TABLE u (); CREATE TABLE empty (); CREATE TABLE t AS SELECT 1");
      var file = host.dataDir().resolve(host.query("SELECT pg_relation_filepath('t')"));
      var databases = new UpgradedDatabases(host.postgres);
      databases.readTables();
      assertDone(host.postgres.stop(false));
      Files.writeString(file, "x".repeat(8192));
      assertDone(host.postgres.startStandby(host.dynamic(), Optional.empty(), _ -> {}));

      assertThatThrownBy(databases::readTables).hasMessageContaining("invalid page in block 0");
    }
  }
}
