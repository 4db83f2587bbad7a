package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.data.CrashRecovery;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PgStop;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.postgres.process.PostmasterOptions;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.protocol.condition.Condition;
import dev.matriarch.protocol.condition.Severity;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PendingParameter;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the library is loaded, and that nothing depends on it. Each test restores the server. */
@ParameterizedClass
@ValueSource(strings = {"13", "19"})
@Tag("postgres")
class CommitGuardTest {
  private static final String LIBRARIES = "shared_preload_libraries";
  private static final DynamicSettings PLAIN = GuardedServer.dynamic(Map.of());
  private static final DynamicSettings EXPLAINING =
      GuardedServer.dynamic(Map.of(LIBRARIES, "auto_explain"));

  private static Optional<GuardedServer> made = Optional.empty();

  private final GuardedServer server = made.orElseThrow();
  private final TestHost host = server.host;
  private final Path included = host.dataDir().resolve("included.conf");

  enum Damage {
    MISSING,
    EMPTY,
    TRUNCATED,
    UNREADABLE,
    OTHER_VERSION
  }

  enum Source {
    DYNAMIC,
    INCLUDED_FILE,
    ALTER_SYSTEM
  }

  CommitGuardTest(String major) {}

  @BeforeParameterizedClassInvocation
  static void begin(String major) throws Exception {
    made = Optional.of(new GuardedServer(major));
    var base = made.get().host.dataDir().resolve("postgresql.base.conf");
    Files.writeString(base, "include_if_exists 'included.conf'\n", StandardOpenOption.APPEND);
  }

  @AfterParameterizedClassInvocation
  static void end() throws Exception {
    made.orElseThrow().close();
  }

  @AfterEach
  void restore() throws Exception {
    server.install();
    Files.deleteIfExists(included);
    Files.writeString(host.dataDir().resolve("postgresql.auto.conf"), "");
    PgFixture.assertDone(server.restart(PLAIN));
    assertThat(review(PLAIN)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "MISSING, commit_guard.so is missing",
    "EMPTY, file too short",
    "TRUNCATED, exited with status 135",
    "UNREADABLE, Permission denied",
    "OTHER_VERSION, incompatible library|undefined symbol"
  })
  void aServerStartsWithoutAnUnusableLibraryAndSaysWhy(Damage damage, String reason)
      throws Exception {
    var good = Files.readAllBytes(server.library);
    Files.delete(server.library);
    switch (damage) {
      case MISSING -> {}
      case EMPTY -> Files.createFile(server.library);
      case TRUNCATED -> Files.write(server.library, Arrays.copyOf(good, 2000));
      case UNREADABLE ->
          Files.setPosixFilePermissions(
              Files.write(server.library, good), PosixFilePermissions.fromString("---------"));
      case OTHER_VERSION -> Files.copy(GuardedServer.compiled("18"), server.library);
    }

    PgFixture.assertDone(server.restart(EXPLAINING));

    assertThat(isExplaining()).isTrue();
    var condition = review(EXPLAINING).orElseThrow();
    assertThat(condition.severity()).isEqualTo(Severity.WARNING);
    assertThat(condition.text()).contains("without the commit guard").containsPattern(reason);
  }

  @Test
  void aServerStartsWithoutALibraryOnANoexecMount() throws Exception {
    try (var mount = TestMount.at(server.library.resolveSibling(""), 1)) {
      server.install();
      mount.forbidExecution();

      PgFixture.assertDone(server.restart(PLAIN));

      assertThat(review(PLAIN).orElseThrow().text()).contains("could not load library");
    }
  }

  @Test
  void aServerThatWasStartedWithoutItNeedsOnlyARestart() throws Exception {
    Files.delete(server.library);
    Files.writeString(included, "matriarch.commit_guard = on\n");
    PgFixture.assertDone(server.restart(PLAIN));
    Files.delete(included);
    server.install();

    var condition = review(PLAIN).orElseThrow();
    assertThat(condition.severity()).isEqualTo(Severity.NOTE);
    assertThat(condition.advice()).contains("Run `matriarch restart a`");
  }

  @ParameterizedTest
  @EnumSource
  void theUsersListIsPendingUntilARestartLoadsIt(Source source) throws Exception {
    var dynamic = source == Source.DYNAMIC ? EXPLAINING : PLAIN;
    switch (source) {
      case DYNAMIC -> {}
      case INCLUDED_FILE -> Files.writeString(included, LIBRARIES + " = auto_explain\n");
      case ALTER_SYSTEM -> host.execute("ALTER SYSTEM SET %s = auto_explain".formatted(LIBRARIES));
    }
    assertThat(pendingAfterReload(dynamic))
        .containsExactly(new PendingParameter(LIBRARIES, "", "auto_explain"));
    assertThat(new ConfigurationReview(server.postgres).problems(dynamic, true, Optional.empty()))
        .isEmpty();

    PgFixture.assertDone(server.restart(dynamic));
    assertThat(isExplaining()).isTrue();
    assertThat(review(dynamic)).isEmpty();
    assertThat(host.query("SHOW " + LIBRARIES)).isEqualTo("auto_explain");
    assertNothingIsPending(dynamic);

    Files.deleteIfExists(included);
    host.execute("ALTER SYSTEM RESET " + LIBRARIES);
    assertThat(pendingAfterReload(PLAIN))
        .containsExactly(new PendingParameter(LIBRARIES, "auto_explain", ""));
    PgFixture.assertDone(server.restart(PLAIN));
    assertThat(isExplaining()).isFalse();
  }

  @Test
  void quotesAndSpacesInTheListAreKept() throws Exception {
    var list = " \"$libdir/auto_explain\", pg_prewarm ";
    Files.writeString(included, "%s = '%s'\n".formatted(LIBRARIES, list));
    PgFixture.assertDone(server.restart(PLAIN));

    assertThat(review(PLAIN)).isEmpty();
    assertThat(host.query("SHOW " + LIBRARIES)).isEqualTo(list);
    assertNothingIsPending(PLAIN);
    assertThat(new PostmasterOptions(host.dataDir()).overrides())
        .noneMatch(it -> it.startsWith(LIBRARIES));
  }

  @Test
  void aListThatPostgreSqlIgnoresIsNamed() throws Exception {
    Files.writeString(included, LIBRARIES + " = 'auto_explain,'\n");
    PgFixture.assertDone(server.restart(PLAIN));

    assertThat(review(PLAIN).orElseThrow().text()).contains("not a valid list");
  }

  @Test
  void anOverrideOfTheConfiguredListIsNamed() throws Exception {
    host.execute("ALTER SYSTEM SET %s = pg_prewarm".formatted(LIBRARIES));

    assertThat(
            new ConfigurationReview(server.postgres).problems(EXPLAINING, false, Optional.empty()))
        .anyMatch(it -> it.startsWith("ALTER SYSTEM overrides the configured " + LIBRARIES));
  }

  @Test
  void aStartThatFailsForTheUsersLibraryNamesOnlyThat() throws Exception {
    Files.writeString(included, LIBRARIES + " = gone\n");

    assertThat(server.restart(PLAIN))
        .isInstanceOf(Outcome.Failed.class)
        .asString()
        .contains("\"gone\"")
        .doesNotContain("guard.so");
  }

  @Test
  void aFallbackToThePreviousListKeepsTheLibrary() throws Exception {
    PgFixture.assertDone(server.restart(EXPLAINING));
    var configuration = new ConfigurationReview(server.postgres);
    assertThat(configuration.problems(EXPLAINING, false, Optional.empty())).isEmpty();
    var broken = GuardedServer.dynamic(Map.of(LIBRARIES, "gone"));

    PgFixture.assertDone(server.restart(broken));

    assertThat(isExplaining()).isTrue();
    assertThat(review(broken)).isEmpty();
    assertThat(configuration.problems(broken, false, Optional.empty()).toString())
        .contains("with the previous");
    crashAndRecoverWithoutTheLibrary();
  }

  @Test
  void crashRecoveryDoesNotNeedIt() throws Exception {
    crashAndRecoverWithoutTheLibrary();
  }

  private void crashAndRecoverWithoutTheLibrary() throws Exception {
    PgFixture.assertDone(server.postgres.stop(true));
    Files.delete(server.library);

    PgFixture.assertDone(
        new CrashRecovery(tools().binaries(), tools().user(), host.dataDir(), TestHost.PATIENCE)
            .run());
  }

  @Test
  void aBaseBackupStartsWithoutIt() throws Exception {
    PgFixture.assertDone(server.restart(EXPLAINING));
    var copy = host.dataDir().resolveSibling("copies").resolve("copy");
    Files.setOwner(Files.createDirectory(copy.resolveSibling("")), Files.getOwner(host.dataDir()));
    var port = "--port=" + host.endpoint().port();
    run("pg_basebackup", "--pgdata=" + copy, "--host=127.0.0.1", port, "--checkpoint=fast", "-N");
    Files.delete(server.library);

    try {
      var options = "--options=-p " + FreePorts.next();
      run("pg_ctl", "start", "--pgdata=" + copy, options, "--log=" + copy.resolve("server.log"));
      assertThat(run("postgres", "-C", LIBRARIES, "-D", "" + copy)).isEqualTo("auto_explain");
    } finally {
      PgFixture.assertDone(new PgStop(copy, PgStop.Mode.IMMEDIATE, TestHost.PATIENCE).run());
    }
  }

  @Test
  void pgCtlRestartsAServerWhoseLibraryIsGoneWithTheUsersNewList() throws Exception {
    assertThat(review(PLAIN)).isEmpty();
    Files.delete(server.library);
    Files.writeString(included, LIBRARIES + " = auto_explain\n");

    var log = "--log=" + host.dataDir().resolve("restart.log");
    run("pg_ctl", "restart", "--pgdata=" + host.dataDir(), log);

    assertThat(isExplaining()).isTrue();
  }

  private String run(String program, String... arguments) {
    var argv = new ArrayList<>(List.of(tools().binaries().program(program)));
    argv.addAll(List.of(arguments));
    var login = host.settings().superuser();
    var variables =
        Map.of("PGUSER", login.username(), "PGPASSWORD", login.password().orElseThrow());
    return switch (new PgCommand(tools().user().switchTo(), argv, variables)
        .runToSuccess(TestHost.PATIENCE)) {
      case Outcome.Done(var output) -> output;
      case Outcome.Failed(var reason) -> throw new AssertionError(reason);
    };
  }

  private Tools tools() {
    return server.postgres.resources().tools().found().orElseThrow();
  }

  private Optional<Condition> review(DynamicSettings dynamic) throws SQLException {
    return new CommitGuard(server.postgres).review(dynamic);
  }

  private boolean isExplaining() throws SQLException {
    return host.query("SELECT count(*) > 0 FROM pg_settings WHERE name LIKE 'auto_explain.%'")
        .equals("t");
  }

  /** Monitoring tools read PostgreSQL's own flag. */
  private void assertNothingIsPending(DynamicSettings dynamic) throws Exception {
    assertThat(pendingAfterReload(dynamic)).isEmpty();
    assertThat(host.query("SELECT count(*) FROM pg_settings WHERE pending_restart")).isEqualTo("0");
    assertThat(host.query("SELECT count(error) FROM pg_file_settings")).isEqualTo("0");
  }

  private List<PendingParameter> pendingAfterReload(DynamicSettings dynamic) throws Exception {
    PgFixture.assertDone(server.postgres.configure(dynamic, RestoreLimit.NONE));
    var now = host.query("SELECT now()");
    host.execute("SELECT pg_reload_conf()");
    TestHost.eventually(
        "the reload", () -> host.answers("SELECT pg_conf_load_time() > '%s'".formatted(now), "t"));
    try (var query = new StatusQuery(server.postgres::local, TestHost.PATIENCE)) {
      return ((StatusQuery.Answer.Answered) query.ask()).status().pendingRestart();
    }
  }
}
