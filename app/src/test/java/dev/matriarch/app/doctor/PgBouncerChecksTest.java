package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.replacement.ResponseJson;
import dev.matriarch.routing.pgbouncer.AuthQuery;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With a real PgBouncer and the shipped configuration. No client connects, so no server runs. */
@Timeout(120)
final class PgBouncerChecksTest {
  private static final Path PROGRAM = Path.of("/usr/sbin/pgbouncer");
  private static final List<Member> CLUSTER = leader("leader", 5432);

  @TempDir private Path folder = Path.of("");
  private final List<Process> started = new ArrayList<>();

  private static List<Member> leader(String role, int port) {
    var json = JsonNodeFactory.instance.objectNode();
    json.put("role", role).put("host", "127.0.0.1").put("port", port);
    return List.of(ResponseJson.read(json, Member.class).orElseThrow());
  }

  /** Starts it with the sample, in which the first match of {@code regex} is replaced. */
  private void start(String user, String regex, String replacement) throws IOException {
    assumeThat(PROGRAM).as("PgBouncer, which deploy/verify installs").isExecutable();
    assumeThat(System.getProperty("user.name")).isEqualTo("root");
    var users = folder.getFileSystem().getUserPrincipalLookupService();
    Files.setOwner(folder, users.lookupPrincipalByName(user));
    assertThat(folder.toFile().setExecutable(true, false)).isTrue();
    Files.writeString(folder.resolve("userlist.txt"), "");
    Files.writeString(folder.resolve("pgbouncer-logins.ini"), "auth_type = scram-sha-256\n");
    Files.writeString(
        folder.resolve("pgbouncer.ini"), "[databases]\nmatriarch = host=127.0.0.1 port=5432\n");
    var text =
        Files.readString(Path.of("../deploy/src/main/dist/conf/pgbouncer.ini"))
            .replaceAll("(?m)^(listen_addr|logfile|pidfile).*", "")
            .replaceAll("/var/run/postgresql|/etc/pgbouncer|/var/lib/matriarch", folder.toString())
            .replace("\npool_mode", "\nserver_reset_query_always = 1\npool_mode")
            .replaceFirst(regex, replacement);
    var file = Files.writeString(folder.resolve("own.ini"), text);
    var process = new ProcessBuilder("" + PROGRAM, "--user=" + user, "" + file).start();
    started.add(process);
    assertThat(process.errorReader().lines().anyMatch(it -> it.contains("process up"))).isTrue();
  }

  @AfterEach
  void stop() {
    started.forEach(it -> it.destroyForcibly().onExit().join());
  }

  private List<Finding> problems(List<Member> members) {
    return findings(members).stream().filter(it -> it.check().equals("pgbouncer")).toList();
  }

  private List<Finding> findings(List<Member> members) {
    var yaml =
        """
        {scope: main, name: a, restapi: {listen: 127.0.0.1}, pgbouncer: {socket: %s/.s.PGSQL.6432},
         cluster: {members: {a: 127.0.0.1}, data_dir: %1$s},
         postgresql: {listen: '127.0.0.1:5432', data_dir: /srv/data, pg_hba: [host all all samenet md5],
           authentication: {superuser: {password: s}, replication: {username: r, password: r},
             pgbouncer: {username: l, password: l}}}}
        """
            .formatted(folder);
    var settings = ((SettingsResult.Loaded) SettingsLoader.parse(yaml)).settings();
    var findings =
        new PgBouncerChecks(settings, DynamicSettingsReader.read(Map.of()).settings(), members)
            .run(settings.postgresql().orElseThrow());
    assertThat(findings).isNotEmpty();
    return findings.stream()
        .filter(it -> it.status() != Status.OK && !it.text().contains("has version"))
        .toList();
  }

  private void assertFinds(List<Member> members, Status status, String text) {
    assertThat(problems(members))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.text()).contains(text);
          assertThat(it.status()).isEqualTo(status);
          assertThat(it.hint()).isNotEmpty();
        });
  }

  @Test
  void theSamplePassesIfItRoutesToThePrimary() throws IOException {
    start("postgres", "", "");

    assertThat(problems(CLUSTER)).isEmpty();
    assertThat(findings(CLUSTER))
        .singleElement()
        .matches(it ->
            it.status() == Status.NOTE && it.hint().contains("-s security.pgbouncer_hba=true"));
    assertFinds(leader("leader", 5433), Status.ERROR, "but the primary is 127.0.0.1:5433");
    assertFinds(leader("standby_leader", 5433), Status.NOTE, "standby cluster");
    assertFinds(List.of(), Status.UNKNOWN, "no primary is known");
  }

  @ParameterizedTest
  @CsvSource({
    "postgres, %include.*pgbouncer.ini, '', ERROR, has not loaded",
    "postgres, = transaction, = session, WARNING, pool_mode is session",
    "postgres, server_login_retry.*, '', WARNING, server_login_retry is 15",
    "postgres, max_client_conn.*, query_wait_timeout = 5, WARNING, query_wait_timeout is 5",
    "postgres, max_client_conn.*, auth_query = CASE WHEN rolvaliduntil < pg_catalog.now() THEN NULL"
        + " ELSE rolpassword END, ERROR, admits roles",
    "postgres, = 6432, = 6433, ERROR, No such file",
    "nobody, '', '', ERROR, could not use the console"
  })
  void mistakesAreFound(String user, String regex, String replacement, Status status, String text)
      throws IOException {
    start(user, regex, replacement);

    assertFinds(CLUSTER, status, text);
  }

  @Test
  void sharedPreparedStatementsAreAnError() throws Exception {
    var version = new ProcessBuilder("" + PROGRAM, "--version").start().inputReader().readLine();
    var untracked = version.contains(" 1.18.") ? "" : "max_prepared_statements = 0";
    start("postgres", "server_reset_query_always.*", untracked);

    assertFinds(CLUSTER, Status.ERROR, "can execute another client's prepared statement");
  }

  @ParameterizedTest
  @CsvSource({"'', true, true", "'', false, false", "WHERE passwd is not null, true, false"})
  void theOperatorsOwnQueryMustExcludeNullPasswords(
      String condition, boolean isExposed, boolean warns) {
    var query = new AuthQuery("SELECT * FROM lookup($1) " + condition);

    assertThat(PgBouncerChecks.authQuery("", query, isExposed).isPresent()).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({"'', `matriarch install`", "' AND true', %include"})
  void anEarlierConfigurationIsANoteWithItsRemedy(String edit, String remedy) throws IOException {
    start(
        "postgres",
        "%include.*logins.ini",
        Matcher.quoteReplacement("auth_user = l\nauth_query = " + AuthQuery.ON_CATALOG + edit));
    assertThat(findings(CLUSTER))
        .singleElement()
        .matches(it -> it.status() == Status.NOTE && it.hint().contains(remedy));
  }

  @Test
  void theResultIsUnknownBeforeTheAgentsFirstStart() {
    assertFinds(List.of(), Status.UNKNOWN, "before the agent has created");
  }

  @ParameterizedTest
  @CsvSource({
    "1.9.0, ERROR",
    "1.17.0, ERROR",
    "1.18.0, WARNING",
    "1.24.1, WARNING",
    "1.25.0, WARNING",
    "1.25.2, WARNING",
    "1.26.1, WARNING",
    "1.26.2, OK",
    "2.0.0, OK",
    "unknown, UNKNOWN"
  })
  void versionsAreJudged(String version, Status status) {
    assertThat(PgBouncerChecks.version("", "PgBouncer " + version).status()).isEqualTo(status);
  }
}
