package dev.matriarch.app.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.app.doctor.Finding.Status;
import dev.matriarch.app.tls.Authority;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.response.ClusterReport.Member;
import dev.matriarch.replacement.ResponseJson;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The checks that connect as a client does, with a real server and PgBouncer. */
@Tag("postgres")
@Timeout(300)
final class ClientChecksTest {
  @TempDir private static Path folder = Path.of("");
  private static AgentSettings settings;
  private static PostgresSettings postgres;

  @BeforeAll
  static void startServer() throws Exception {
    assumeThat(System.getProperty("user.name")).isEqualTo("root");
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var yaml =
          """
          {scope: main, name: a, restapi: {listen: 127.0.0.1}, pgbouncer: {socket: %s/.s.PGSQL.6432},
           cluster: {members: {a: 127.0.0.1}, data_dir: %1$s},
           postgresql: {listen: '127.0.0.1:%d', data_dir: %1$s/data,
             authentication: {superuser: {password: s}, replication: {username: r, password: r}}}}
          """
              .formatted(folder, free.getLocalPort());
      settings = ((SettingsResult.Loaded) SettingsLoader.parse(yaml)).settings();
    }
    postgres = settings.postgresql().orElseThrow();
    Files.writeString(folder.resolve("password"), "s");
    certify();
    run("initdb", "--no-sync", "--auth=scram-sha-256", "--pwfile=" + folder.resolve("password"));
    var options =
        "-h 127.0.0.1 -p %d -k %s -N 15 -c ssl=on -c ssl_cert_file=../a.crt -c ssl_key_file=../a.key"
            .formatted(postgres.port(), folder);
    run("pg_ctl", "start", "--log=" + folder.resolve("log"), "-o", options);
    try (var connection = PgConnection.local(postgres).open("test", Duration.ofMinutes(1));
        var statement = connection.createStatement()) {
      statement.execute(
          "CREATE ROLE lookup LOGIN SUPERUSER PASSWORD 'l'; CREATE ROLE weak LOGIN PASSWORD 'w'");
    }
  }

  @AfterAll
  static void stopServer() {
    if (Files.exists(folder.resolve("data/postmaster.pid"))) {
      run("pg_ctl", "stop", "--mode=immediate");
    }
  }

  private static void certify() throws Exception {
    var key = Authority.root(folder, "ca").member("a").keyFile();
    var owner =
        folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres");
    Files.setOwner(folder, owner);
    Files.setOwner(key, owner);
  }

  private static void run(String program, String... arguments) {
    var tools =
        ((PostgresInstallation.Search.Found) new PostgresInstallation(postgres).find()).tools();
    var argv =
        new ArrayList<>(
            List.of(tools.binaries().program(program), "--pgdata=" + postgres.dataDir()));
    argv.addAll(List.of(arguments));
    assertThat(PgCommand.of(Optional.of("postgres"), argv).runToSuccess(Duration.ofMinutes(2)))
        .isInstanceOf(Outcome.Done.class);
  }

  @Test
  void aRenewedCertificateThatIsNotServedIsReported() throws Exception {
    assertThat(CertificateChecks.served(postgres).map(Finding::status)).contains(Status.OK);
    certify();
    assertThat(CertificateChecks.served(postgres).orElseThrow().text()).contains("has not loaded");
  }

  @Test
  void aFullServerIsNotBlamedOnPgHba() {
    var sessions = new ArrayList<Connection>();
    try {
      assertThatThrownBy(
              () -> {
                while (true) {
                  sessions.add(PgConnection.local(postgres).open("test", Duration.ofMinutes(1)));
                }
              })
          .hasFieldOrPropertyWithValue("SQLState", "53300");

      assertThat(
              LoginChecks.of(settings, DynamicSettingsReader.read(Map.of()).settings(), List.of()))
          .singleElement()
          .satisfies(
              it -> assertThat(it.hint()).contains("max_connections").doesNotContain("pg_hba"));
    } finally {
      sessions.forEach(Sql::discard);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "postgres, s, OK",
    "postgres, outdated, WARNING",
    "lookup, l, OK",
    "lookup, outdated, ERROR",
    "weak, w, ERROR"
  })
  void aLoginThroughPgBouncerIsTried(String authUser, String password, Status expected)
      throws IOException {
    Files.writeString(folder.resolve("users"), "\"%s\" \"%s\"\n".formatted(authUser, password));
    var text =
        """
        [pgbouncer]
        unix_socket_dir = %1$s
        auth_type = scram-sha-256
        auth_file = %1$s/users
        auth_user = %2$s
        [databases]
        * = host=127.0.0.1 port=%3$d
        matriarch = host=127.0.0.1 port=%3$d
        """
            .formatted(folder, authUser, postgres.port());
    var file = Files.writeString(folder.resolve("own.ini"), text);
    var process = new ProcessBuilder("/usr/sbin/pgbouncer", "--user=postgres", "" + file).start();
    try {
      assertThat(process.errorReader().lines().anyMatch(it -> it.contains("process up"))).isTrue();
      var leader =
          JsonNodeFactory.instance
              .objectNode()
              .put("role", "leader")
              .put("state", "running")
              .put("host", "127.0.0.1")
              .put("port", postgres.port());
      assertThat(
              new PgBouncerChecks(
                      settings,
                      DynamicSettingsReader.read(Map.of()).settings(),
                      List.of(ResponseJson.read(leader, Member.class).orElseThrow()))
                  .run(postgres))
          .filteredOn(it -> it.text().contains("log in to database postgres"))
          .singleElement()
          .matches(it -> it.status() == expected);
    } finally {
      process.destroyForcibly().onExit().join();
    }
  }
}
