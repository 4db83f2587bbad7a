package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.file.ParameterText;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.protocol.postgres.LoadedFiles;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.RestoreLimit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Settings that a running server does not apply. The tests share one server, and each restores it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("postgres")
class ConfigurationReviewTest {
  private static final List<String> HBA = List.of("host all all 127.0.0.1/32 scram-sha-256");

  private TestHost host;
  private ConfigurationReview review;

  @BeforeAll
  void start() throws Exception {
    host = new TestHost("a");
    var deadline = HostClock.bootMillis() + 600_000;
    PgFixture.assertDone(host.postgres.initialise(host.dynamic(), () -> deadline, _ -> {}));
  }

  @AfterAll
  void stop() throws Exception {
    host.close();
  }

  @BeforeEach
  void beginWithoutProblems() throws Exception {
    review = new ConfigurationReview(host.postgres);
    assertThat(configure(Map.of(), HBA)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "hots all all 10.0.0.0/8 trust, invalid connection type",
    "host all all 10.0.0.0/8 md5 color=red, color"
  })
  void anInvalidLineOfPgHbaIsNeverInTheFileThatAServerStartsWith(String line, String error)
      throws Exception {
    var file = host.dataDir().resolve("pg_hba.conf");
    var good = Files.readString(file);
    var lines = List.of(HBA.getFirst(), line);
    assertThat(configure(Map.of(), lines))
        .singleElement()
        .asString()
        .contains("postgresql.pg_hba, line 2", error, "keeps its previous lines");
    assertThat(file).hasContent(good);

    PgFixture.assertDone(writeForStart(lines));
    assertThat(file).hasContent(good);
  }

  @Test
  void aTypoIsFoundWithoutAServerToo() throws Exception {
    PgFixture.assertDone(
        writeForStart(List.of("# a", "host all \\", " all all md5", "hots a b c d")));
    assertThat(host.dataDir().resolve("pg_hba.conf")).content().doesNotContain("hots");
    assertThat(review.problems(host.dynamic(), false, Optional.empty()))
        .singleElement()
        .asString()
        .contains("line 4");
  }

  @Test
  void aMissingBaseFileIsReportedAndCreatedAgain() throws Exception {
    Files.delete(host.dataDir().resolve("postgresql.base.conf"));
    assertThat(review.problems(host.dynamic(), false, Optional.empty()))
        .singleElement()
        .asString()
        .contains("cannot load", "postgresql.base.conf");
    assertThat(configure(Map.of("work_mem", "7MB"), HBA)).isEmpty();
    TestHost.eventually("the new value", () -> host.answers("SHOW work_mem", "7MB"));
  }

  @Test
  void aRejectedReloadIsReportedAndRepeatedAfterTheCorrection() throws Exception {
    var base = host.dataDir().resolve("postgresql.base.conf");
    var good = Files.readString(base);
    Files.writeString(base, "this is no setting\n");
    try {
      assertThat(configure(Map.of("work_mem", "8MB"), HBA))
          .singleElement()
          .asString()
          .contains("postgresql.base.conf, line 1: syntax error");
    } finally {
      Files.writeString(base, good);
    }
    assertThat(review.problems(host.dynamic(), false, Optional.empty())).isEmpty();
    TestHost.eventually("the new value", () -> host.answers("SHOW work_mem", "8MB"));
  }

  @Test
  void aReloadThatOnlyAnOlderSessionHasAcceptedIsRepeated() throws Exception {
    var base = host.dataDir().resolve("postgresql.base.conf");
    var good = Files.readString(base);
    var log = host.postgres.resources().guardian().serverLog();
    try (var query = new StatusQuery(host.postgres::local, TestHost.PATIENCE)) {
      var before = loaded(query).readAt();
      var logged = Files.readString(log).length();
      Files.writeString(base, "this is no setting\n");
      try {
        var changed = dynamic(Map.of("work_mem", "9MB"), HBA);
        PgFixture.assertDone(host.postgres.configure(changed, RestoreLimit.NONE));
        TestHost.eventually(
            "the rejection",
            () -> Files.readString(log).indexOf("no changes were applied", logged) >= 0);
      } finally {
        Files.writeString(base, good);
      }
      var readAt = loaded(query).readAt();
      assertThat(readAt).isAfter(before);
      assertThat(host.query("SHOW work_mem")).isNotEqualTo("9MB");

      assertThat(review.problems(host.dynamic(), false, Optional.of(readAt))).isEmpty();
      TestHost.eventually("the new value", () -> host.answers("SHOW work_mem", "9MB"));
    }
  }

  private static LoadedFiles loaded(StatusQuery query) {
    return ((StatusQuery.Answer.Answered) query.ask()).status().loaded().orElseThrow();
  }

  @Test
  void aFailureToAddTheAgentsLinesToTheOperatorsFileIsNoSuccess() throws Exception {
    var file = Files.write(host.dataDir().resolve("pg_hba.conf"), HBA);
    var dynamic = dynamic(Map.of(), List.of());
    var obstacle = obstruct("pg_hba.conf");
    assertThat(host.postgres.configure(dynamic, RestoreLimit.NONE))
        .isInstanceOf(Outcome.Failed.class);
    Files.delete(obstacle);

    PgFixture.assertDone(host.postgres.configure(dynamic, RestoreLimit.NONE));
    assertThat(file).content().contains("replication");
  }

  /** Makes the replacement of a file fail, as a full disk does, until the result is deleted. */
  private Path obstruct(String name) throws Exception {
    var temporary = AtomicWriter.unfinished(host.dataDir().resolve(name));
    return Files.createDirectories(temporary.resolve("obstacle"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALTER SYSTEM", "ALTER ROLE ALL"})
  void anOverrideIsNamed(String command) throws Exception {
    host.execute(command + " SET work_mem = '5MB'");
    try {
      assertThat(configure(Map.of(), HBA)).as("not configured").isEmpty();
      assertThat(configure(Map.of("work_mem", "9MB"), HBA))
          .singleElement()
          .asString()
          .startsWith(command + " overrides the configured work_mem");
    } finally {
      host.execute(command + " RESET work_mem");
    }
  }

  @Test
  void parametersThatDoNotReachTheServerAreNamed() throws Exception {
    assertThat(configure(Map.of("shared_buffers", "32MB", "wrk_mem", "1MB"), HBA))
        .containsExactly(
            "the parameter wrk_mem is ignored: PostgreSQL rejects its name or value",
            "postgresql.parameters in this member's configuration file overrides the changed"
                + " shared_buffers");
  }

  @Test
  void aMissingLibraryIsReportedBeforeTheRestart() throws Exception {
    assertThat(configure(Map.of("shared_preload_libraries", "gone"), HBA))
        .singleElement()
        .asString()
        .contains("would not start again", "\"gone\"");
  }

  @Test
  void aRejectedValueLeavesThePreviousOneInEffect() throws Exception {
    assertThat(configure(Map.of("work_mem", "6MB"), HBA)).isEmpty();
    assertThat(configure(Map.of("work_mem", "6 apples"), HBA))
        .singleElement()
        .asString()
        .contains("work_mem is ignored");
    assertThat(host.dataDir().resolve("postgresql.conf")).content().contains("work_mem = '6MB'");
  }

  @Test
  void aServerThatLacksANewLibraryStartsWithThePreviousOnes() throws Exception {
    var changed = dynamic(Map.of("shared_preload_libraries", "gone"), HBA);
    try {
      restart(changed);
      assertThat(review.problems(changed, false, Optional.empty()).toString())
          .contains("started with the previous shared_preload_libraries", "\"gone\"");
      assertThat(host.query("SHOW matriarch.commit_guard")).isEqualTo("on");
      try (var query = new StatusQuery(host.postgres::local, TestHost.PATIENCE)) {
        configure(Map.of("shared_preload_libraries", "gone"), HBA);
        PgFixture.eventually(() -> pendingRestart(query).size() == 1);
        assertThat(configure(Map.of(), HBA)).isEmpty();
        PgFixture.eventually(() -> pendingRestart(query).isEmpty());
      }
    } finally {
      restart(host.dynamic());
    }
  }

  /** No trial opens the log, or reads this file. */
  @ParameterizedTest
  @CsvSource({"log_directory, /proc/none, log", "hba_file, /proc/none, /pg_hba.conf"})
  void aStartThatFailsIsRepeatedWithThePreviousValue(String name, String value, String previous)
      throws Exception {
    var logged = dynamic(Map.of("logging_collector", "on"), HBA);
    var parameters = Map.of("logging_collector", "on", "work_mem", "7MB", name, value);
    var changed = dynamic(parameters, HBA);
    try {
      restart(logged);
      assertThat(review.problems(logged, false, Optional.empty())).isEmpty();
      configure(parameters, HBA);
      for (var start = 0; start < 2; start++) {
        restart(changed);
        assertThat(host.query("SHOW " + name)).endsWith(previous);
        assertThat(host.query("SHOW work_mem")).isEqualTo("7MB");
        assertThat(review.problems(changed, false, Optional.empty()))
            .singleElement()
            .asString()
            .contains("started with the previous " + name);
      }
    } finally {
      restart(host.dynamic());
    }
    assertThat(review.problems(host.dynamic(), false, Optional.empty())).isEmpty();
  }

  /** Without the collector, nothing opens the log directory. */
  @Test
  void aStartThatFailsWithoutARemovedParameterIsRepeatedWithIt() throws Exception {
    var operators = host.dataDir().resolve("postgresql.base.conf");
    var original = Files.readString(operators);
    var before = dynamic(Map.of("logging_collector", "off"), HBA);
    var after = dynamic(Map.of(), HBA);
    try {
      Files.writeString(
          operators, original + "logging_collector = on\nlog_directory = '/proc/none'\n");
      restart(before);
      assertThat(review.problems(before, false, Optional.empty())).isEmpty();
      assertThat(new StartFallback(host.postgres).previous()).isEmpty();
      configure(Map.of(), HBA);
      for (var start = 0; start < 2; start++) {
        restart(after);
        assertThat(host.query("SHOW logging_collector")).isEqualTo("off");
        assertThat(review.problems(after, false, Optional.empty()))
            .singleElement()
            .asString()
            .contains("started with the previous logging_collector");
      }
    } finally {
      Files.writeString(operators, original);
      restart(host.dynamic());
    }
    assertThat(review.problems(host.dynamic(), false, Optional.empty())).isEmpty();
    assertThat(new StartFallback(host.postgres).previous()).isEmpty();
  }

  @Test
  void aRemovedLibraryHasItsPreviousValueOnlyUntilAStartWithoutIt() throws Exception {
    var before = dynamic(Map.of("shared_preload_libraries", "auto_explain"), HBA);
    var fallback = new StartFallback(host.postgres);
    try {
      restart(before);
      review.problems(before, false, Optional.empty());
      configure(Map.of(), HBA);
      assertThat(fallback.previous()).isEqualTo(Map.of("shared_preload_libraries", "auto_explain"));
    } finally {
      restart(host.dynamic());
    }
    review.problems(host.dynamic(), false, Optional.empty());
    assertThat(fallback.previous()).isEmpty();
  }

  @Test
  void crashRecoveryFallsBackToo() throws Exception {
    var tools = host.postgres.resources().tools().found().orElseThrow();
    try {
      configure(Map.of("shared_preload_libraries", "gone"), HBA);
      PgFixture.assertDone(host.postgres.stop(true));
      var previous = new StartFallback(host.postgres).previous();
      assertThat(previous).containsOnlyKeys("shared_preload_libraries");
      PgFixture.assertDone(
          new CrashRecovery(
                  tools.binaries(), tools.user(), host.dataDir(), TestHost.PATIENCE, previous)
              .run());
    } finally {
      restart(host.dynamic());
    }
  }

  @Test
  void aFenceStartsWithThePreviousValuesAndThePrimarysLimits() throws Exception {
    var changed = dynamic(Map.of("hba_file", "/proc/none", "max_connections", "200"), HBA);
    var tools = host.postgres.resources().tools().found().orElseThrow();
    var recorded = host.postgres.resources().guardian().controlDir().resolve("started-with");
    var previous = ParameterText.read(recorded);
    previous.put("max_connections", "30");
    Files.writeString(recorded, ParameterText.of(previous));
    var limit = host.query("SHOW max_connections");
    PgFixture.assertDone(host.postgres.stop(false));
    PgFixture.assertDone(host.postgres.configureFenced(changed));
    try (var fence =
        new StandbyFence(
            host.postgres.fencePlace(tools),
            () -> host.postgres.fencedStart(tools, changed),
            _ -> {})) {
      assertThat(fence.fence(StandbyFence.Limits.DEFAULT))
          .isInstanceOf(StandbyFence.Result.Fenced.class);
      assertThat(host.query("SHOW max_connections")).isEqualTo(limit);
    } finally {
      restart(host.dynamic());
    }
  }

  private static List<PendingParameter> pendingRestart(StatusQuery query) {
    return ((StatusQuery.Answer.Answered) query.ask()).status().pendingRestart();
  }

  private void restart(DynamicSettings dynamic) {
    PgFixture.assertDone(host.postgres.stop(false));
    PgFixture.assertDone(
        host.postgres.startPrimary(
            dynamic, StandbyNames.NONE, () -> HostClock.bootMillis() + 600_000, _ -> {}));
  }

  private List<String> configure(Map<String, String> parameters, List<String> hba)
      throws Exception {
    var dynamic = dynamic(parameters, hba);
    PgFixture.assertDone(host.postgres.configure(dynamic, RestoreLimit.NONE));
    return review.problems(dynamic, true, Optional.empty());
  }

  private Outcome writeForStart(List<String> hba) {
    var role = new PgConf.ServerRole.Primary();
    return host.postgres.withTools(
        it -> host.postgres.files().write(it, dynamic(Map.of(), hba), role, false));
  }

  private static DynamicSettings dynamic(Map<String, String> parameters, List<String> hba) {
    var all = new HashMap<>(parameters);
    all.putIfAbsent("max_connections", "50"); // as the server was started
    return DynamicSettingsReader.read(
            Map.of("postgresql", Map.of("parameters", all, "pg_hba", hba)))
        .settings();
  }
}
