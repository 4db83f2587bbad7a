package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.FileOwner;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.conf.RuntimeDirectories;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.process.HbaTrial;
import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.protocol.sync.StandbyNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("postgres")
class StartCheckTest {
  private TestHost host;
  private StartCheck check;

  @BeforeAll
  void start() throws Exception {
    // With such segments, PostgreSQL does not start with the default min_wal_size.
    host =
        new TestHost("a", TestPlace.directory("matriarch"), "", "initdb: [{wal-segsize: 64}]", "");
    var deadline = HostClock.bootMillis() + 600_000;
    PgFixture.assertDone(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
    check = new StartCheck(host.postgres);
  }

  @AfterAll
  void stop() throws Exception {
    host.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "shared_preload_libraries | pg_stat_statements,gone | could not access file \"gone\"",
        "session_preload_libraries | gone | could not access file \"gone\"",
        "ssl | on | could not load server certificate file \"server.crt\"",
        "superuser_reserved_connections | 200 | must be less than",
      })
  void aValueThatOnlyAStartWouldRevealIsRefused(String name, String value, String message)
      throws Exception {
    assertThat(check.ofChange(host.dynamic(), with(name, value)))
        .hasValueSatisfying(it -> assertThat(it).contains(message).doesNotContain("DEBUG"));
  }

  @Test
  void missingSocketDirectoriesAreCreatedBeforeAStart() throws Exception {
    var run = Files.createDirectory(host.root().resolve("run"));
    FileOwner.like(host.dataDir()).own(run);
    var sockets = "'%1$s/a/b', '%1$s/c d'".formatted(run);
    host.execute("ALTER SYSTEM SET unix_socket_directories = " + sockets);
    PgFixture.assertDone(host.postgres.stop(false));
    var deadline = HostClock.bootMillis() + 600_000;
    PgFixture.assertDone(
        host.postgres.startPrimary(host.dynamic(), StandbyNames.NONE, () -> deadline, _ -> {}));
    var socket = ".s.PGSQL." + host.endpoint().port();
    assertThat(run.resolve("a/b").resolve(socket)).exists();
    assertThat(run.resolve("c d").resolve(socket)).exists();
  }

  /** The installed programs may be newer; they are not asked for a managed value. */
  @Test
  void theStatisticsDirectoryIsCreatedUpToVersion14() throws Exception {
    var run = Files.createDirectory(host.root().resolve("statistics"));
    FileOwner.like(host.dataDir()).own(run);
    var directory = run.resolve("14-main.pg_stat_tmp");
    var version = new PgVersion(14, 0);
    var conf = new PgConf(host.dataDir(), version);

    new RuntimeDirectories(new PgBinaries(PgFixture.BIN, version), OsUser.of(host.dataDir()), conf)
        .create(Map.of("stats_temp_directory", directory.toString()));

    assertThat(directory).isDirectory();
  }

  @Test
  void hugePagesThatTheHostLacksAreRefused() throws Exception {
    var hasNone = Files.readAllLines(Path.of("/proc/sys/vm/nr_hugepages")).contains("0");

    assertThat(check.ofChange(host.dynamic(), with("huge_pages", "off"))).isEmpty();
    assertThat(check.ofChange(host.dynamic(), with("huge_pages", "on")))
        .matches(it -> !hasNone || it.orElseThrow().contains("MB of huge pages"));
  }

  @Test
  void moreSharedMemoryThanTheHostHasIsRefused() throws Exception {
    var overcommits = Files.readAllLines(Path.of("/proc/sys/vm/overcommit_memory")).contains("1");

    assertThat(check.ofChange(host.dynamic(), with("wal_buffers", "64MB"))).isEmpty();
    assertThat(check.ofChange(host.dynamic(), with("max_locks_per_transaction", "10000000")))
        .matches(it -> overcommits || it.orElseThrow().contains("MB of shared memory"));
  }

  @Test
  void aGoodValuePassesAndTheRunningServerIsUntouched() throws Exception {
    var postmaster = host.postmaster();
    var library = with("shared_preload_libraries", "pg_stat_statements");

    assertThat(check.ofChange(host.dynamic(), library)).isEmpty();
    assertThat(check.ofRestart(library)).isEmpty();
    assertThat(host.postmaster()).isEqualTo(postmaster);
    assertThat(host.query("SHOW shared_preload_libraries")).isEmpty();
  }

  @Test
  void aFailureFromElsewherePreventsARestartAndNoChange() throws Exception {
    host.execute("ALTER SYSTEM SET shared_preload_libraries = gone");
    try {
      assertThat(check.ofRestart(host.dynamic()).orElseThrow()).contains("\"gone\"");
      assertThat(check.ofChange(host.dynamic(), with("work_mem", "9MB"))).isEmpty();
    } finally {
      host.execute("ALTER SYSTEM RESET shared_preload_libraries");
    }
  }

  @Test
  void anInvalidLineOfPgHbaPreventsARestart() throws Exception {
    var file = host.dataDir().resolve("pg_hba.conf");
    var good = Files.readString(file);
    try {
      Files.writeString(file, "hostssl all all 10.0.0.0/8 trust\n" + good);
      assertThat(check.ofRestart(host.dynamic())).as("only a warning without SSL").isEmpty();
      Files.writeString(file, "host all all 10.0.0.0/8 trsut\n" + good);
      assertThat(check.ofRestart(host.dynamic()).orElseThrow()).contains("line 1", "trsut");
    } finally {
      Files.writeString(file, good);
    }
  }

  @Test
  void aStandbyTriesTheRulesThatItWouldHaveAsThePrimary() throws Exception {
    var good = "host all all 10.0.0.0/8 md5";
    var signal = Files.createFile(host.dataDir().resolve("standby.signal"));
    try {
      assertThat(check.ofPrimaryHba(withPrimaryHba(good))).isEmpty();
      assertThat(check.ofPrimaryHba(withPrimaryHba(good + " color=red")).orElseThrow())
          .contains("color");
    } finally {
      Files.delete(signal);
    }
  }

  private DynamicSettings withPrimaryHba(String line) {
    return host.dynamic()
        .withServerKeys(new ServerKeys(Map.of(), Map.of("pg_hba_primary", List.of(line))));
  }

  @Test
  void aLineOfPgHbaIsTriedBeforeItIsAccepted() throws Exception {
    assertThat(check.ofHba(host.dynamic(), withHba("host all all all scram-sha-256"))).isEmpty();
    assertThat(check.ofHba(host.dynamic(), withHba("host all all all trust colour=red")))
        .hasValueSatisfying(it -> assertThat(it).contains("line 1", "colour"));
  }

  @Test
  void aTrialThatEndsBeforePgHbaIsLoadedHasNoVerdict() {
    var trial =
        new HbaTrial(
            TestPrograms.BINARIES, OsUser.of(host.dataDir()), host.dataDir(), host.dataDir());

    assertThatIOException()
        .isThrownBy(
            () -> trial.failure(List.of("nonsense"), Map.of("shared_preload_libraries", "gone")))
        .withMessageContaining("could not access file \"gone\"");
  }

  private static DynamicSettings withHba(String line) {
    return DynamicSettingsReader.read(Map.of("postgresql", Map.of("pg_hba", List.of(line))))
        .settings();
  }

  private static DynamicSettings with(String name, String value) {
    return DynamicSettingsReader.read(
            Map.of("postgresql", Map.of("parameters", Map.of(name, value))))
        .settings();
  }
}
