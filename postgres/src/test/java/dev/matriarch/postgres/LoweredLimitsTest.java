package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.settings.DynamicSettings;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits below what the data holds, with which PostgreSQL would not start. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("postgres")
class LoweredLimitsTest {
  private static final Map<String, String> RUNNING =
      Map.of(
          "wal_level", "logical",
          "max_prepared_transactions", "2",
          "max_locks_per_transaction", "256");

  private TestHost host;
  private StartCheck check;

  @BeforeAll
  void start() throws Exception {
    host = new TestHost("a");
    var deadline = HostClock.bootMillis() + 600_000;
    PgFixture.assertDone(host.postgres.initialise(with(Map.of()), () -> deadline, _ -> {}));
    check = new StartCheck(host.postgres);
    host.execute("SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')");
    host.execute(
        """
        SELECT pg_create_physical_replication_slot('s' || i) FROM generate_series(1, 4) i;
        SELECT pg_replication_origin_create('o' || i) FROM generate_series(1, 7) i;
        SELECT pg_replication_origin_advance('o' || i, '0/1') FROM generate_series(1, 7) i
        """);
    host.execute(
        """
        BEGIN;
        SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 12000) i;
        PREPARE TRANSACTION 'order-17'
        """);
  }

  @AfterAll
  void stop() throws Exception {
    host.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "max_prepared_transactions | 0 | prepared transactions, which is 1 (such as \"order-17\")",
        "max_replication_slots | 4 | replication slots, which is 5",
        "wal_level | replica | the replication slot cdc",
        "max_locks_per_transaction | 32 | locks, and the lock table would be sized for 3840",
      })
  void theChangeAndTheRestartAreRefused(String name, String value, String message)
      throws Exception {
    var lowered = with(Map.of(name, value));

    if (name.equals("wal_level") && traits().decodesOnDemand()) {
      assertThat(check.ofRestart(lowered)).isEmpty();
    } else {
      assertThat(check.ofChange(with(Map.of()), lowered).orElseThrow()).contains(message);
      assertThat(check.ofRestart(lowered).orElseThrow()).contains(message);
    }
  }

  @Test
  void originsNeedRoomToo() {
    assertThat(check.ofRestart(with(Map.of(traits().originsLimit(), "6"))).orElseThrow())
        .contains("replication origins, which is 7");
  }

  @Test
  void limitsThatJustSufficePass() throws Exception {
    var exact = with(Map.of("max_prepared_transactions", "1", traits().originsLimit(), "7"));

    assertThat(check.ofChange(with(Map.of()), exact)).isEmpty();
    assertThat(check.ofRestart(exact)).isEmpty();
  }

  @Test
  void aLimitThatIsAlreadyTooLowNeitherBlocksNorHidesAnotherChange() throws Exception {
    var limit = "max_prepared_transactions";
    var before = with(Map.of(limit, "0"));

    assertThat(check.ofChange(before, with(Map.of(limit, "0", "work_mem", "9MB")))).isEmpty();
    assertThat(check.ofChange(before, with(Map.of(limit, "0", "max_replication_slots", "4"))))
        .hasValueSatisfying(it -> assertThat(it).contains("replication slots"));
  }

  private ServerTraits traits() {
    return new ServerTraits(PgVersion.majorOf(host.dataDir()).orElseThrow());
  }

  private static DynamicSettings with(Map<String, String> changed) {
    var parameters = new HashMap<>(RUNNING);
    parameters.putAll(changed);
    return DynamicSettingsReader.read(Map.of("postgresql", Map.of("parameters", parameters)))
        .settings();
  }
}
