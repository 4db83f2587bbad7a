package dev.matriarch.postgres.data;

import static dev.matriarch.postgres.PgFixture.BIN;
import static dev.matriarch.postgres.PgFixture.OS_USER;
import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static dev.matriarch.postgres.PgFixture.SUPERUSER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.conf.HbaDefaults;
import dev.matriarch.postgres.conf.PgConf;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.SecretFile;
import dev.matriarch.postgres.sql.Checkpoint;
import dev.matriarch.postgres.sql.ReplicationProtocol;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("postgres")
class InitDbTest {
  private static PgFixture fixture;

  @BeforeAll
  static void open() throws IOException {
    fixture = new PgFixture();
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  @Tag("server")
  @Test
  void newClusterHasChecksumsUtf8AndAPasswordAndTheAgentsRoles() throws Exception {
    var node = fixture.node("fresh");
    PgFixture.assertDone(
        new InitDb(
                BIN,
                OS_USER,
                node.dataDir(),
                node.home(),
                SUPERUSER,
                List.of("encoding=UTF8", "no-locale"))
            .run(PATIENCE));
    assertThat(Files.getPosixFilePermissions(node.dataDir()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    assertThat(node.home()).isDirectoryNotContaining("glob:**" + SecretFile.PREFIX + "*");
    var others = HbaDefaults.lines(node.settings(), new TreeSet<>(List.of("10.0.0.2", "db2")));
    var conf = new PgConf(node.dataDir(), TestInstance.BINARIES.version());
    assertThat(conf.extendHba(others)).isEqualTo(new PgConf.Result.Written(true));
    node.configure(
        "log_line_prefix = '%a '", "log_statement = 'all'", "log_min_duration_statement = 0");
    node.start();
    assertThat(node.query("SHOW data_checksums")).isEqualTo("on");
    assertThat(node.query("SHOW server_encoding")).isEqualTo("UTF8");
    assertThat(node.query("SELECT count(*) FROM pg_hba_file_rules WHERE error IS NOT NULL"))
        .isEqualTo("0");
    assertThat(
            node.query(
                "SELECT count(*) FROM pg_hba_file_rules WHERE auth_method <> 'scram-sha-256'"))
        .isEqualTo("0");
    // Entries for the socket, this host and the other members. The host name db2 becomes "all".
    assertThat(
            node.query(
                """
                SELECT string_agg(DISTINCT coalesce(address, type), ' ' ORDER BY coalesce(address, type))
                  FROM pg_hba_file_rules WHERE database = '{replication}'\
                """))
        .isEqualTo("10.0.0.2 127.0.0.1 ::1 all local samehost");
    ensureRolesTwice(node);
    var log = Files.readString(node.log());
    assertThat(log).contains("pg_authid").doesNotContain("secret").doesNotContain("SCRAM-SHA");
  }

  @Test
  void configuredHbaLinesPrecedeThoseOfInitdb() {
    var written =
        """
        # TYPE  DATABASE        USER            ADDRESS                 METHOD

        local   all             all                                     scram-sha-256
        host    all             all             127.0.0.1/32            scram-sha-256
        host    all             all             ::1/128                 scram-sha-256
        """;
    var lines = List.of("local all all peer", "host all all 10.0.0.0/8 scram-sha-256");
    assertThat(HbaDefaults.extend(written, lines).lines().filter(it -> it.matches("[a-z].*")))
        .containsExactly(
            "local all all peer",
            "host all all 10.0.0.0/8 scram-sha-256",
            "local   all             all                                     scram-sha-256",
            "host    all             all             127.0.0.1/32            scram-sha-256",
            "host    all             all             ::1/128                 scram-sha-256",
            "host    all             all             samehost            scram-sha-256");
  }

  private static void ensureRolesTwice(Node node) throws Exception {
    try (var connection =
        PgConnection.local(node.settings()).open(PgConnection.SHORT_JOB, PATIENCE)) {
      PgFixture.assertDone(Roles.ensure(connection, node.settings()));
    }
    var roles = "SELECT string_agg(r::text, ' ') FROM pg_authid r WHERE rolname LIKE 're%'";
    var first = node.query(roles);
    try (var connection = node.connect()) {
      PgFixture.assertDone(Roles.ensure(connection, node.settings()));
    }
    assertThat(node.query(roles)).isEqualTo(first);
    node.execute("ALTER ROLE repl NOREPLICATION PASSWORD 'other'");
    try (var connection = node.connect()) {
      PgFixture.assertDone(Roles.ensure(connection, node.settings()));
    }
    var identity =
        new ReplicationProtocol(PgConnection.to(node.endpoint(), PgFixture.REPLICATION))
            .identifySystem();
    assertThat(identity.position().timeline()).isEqualTo(1);
    try (var connection =
            PgConnection.to(node.endpoint(), PgFixture.REWIND).open("test", PATIENCE);
        var statement = connection.createStatement()) {
      statement.execute("SELECT pg_ls_dir('pg_wal', true, false)");
      statement.execute("SELECT pg_read_binary_file('PG_VERSION', 0, 10, true)");
      assertThat(Checkpoint.run(connection, PATIENCE) instanceof Outcome.Done)
          .isEqualTo(TestPrograms.TRAITS.hasCheckpointRole());
    }
  }

  /** As with a distribution's default server, where the user postgres has peer authentication. */
  @Test
  void aSuperuserWithTheNameOfTheAgentsUserNeedsNoPassword() throws Exception {
    var node = fixture.node("peer");
    var agent = new Credentials(System.getProperty("user.name"), Optional.empty());
    PgFixture.assertDone(
        new InitDb(BIN, OS_USER, node.dataDir(), node.home(), agent, List.of()).run(PATIENCE));
    node.configure();
    node.start();
    var server =
        new PgConnection(
            node.endpoint(), Optional.empty(), Optional.of(node.dataDir()), "postgres", agent);
    try (var connection = server.open("test", PATIENCE)) {
      assertThat(connection.isValid(1)).isTrue();
    }
    assertThatThrownBy(() -> PgConnection.to(node.endpoint(), agent).open("test", PATIENCE))
        .as("by TCP everybody needs one")
        .isInstanceOf(SQLException.class);
  }

  @Test
  void directoryThatIsNotEmptyIsLeftAlone() throws IOException {
    var node = fixture.node("full");
    Files.createDirectory(node.dataDir());
    var kept = Files.writeString(node.dataDir().resolve("kept"), "data");
    assertThat(
            new InitDb(BIN, OS_USER, node.dataDir(), node.home(), SUPERUSER, List.of())
                .run(PATIENCE))
        .isInstanceOfSatisfying(
            Outcome.Failed.class, failed -> assertThat(failed.reason()).contains("not empty"));
    assertThat(kept).hasContent("data");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "pgdata=/x",
        "pgd=/x",
        "nosync",
        "no-sync",
        "pwfile=/x",
        "sync-only",
        "version",
        "-D"
      })
  void optionThatTheAgentSetsItselfIsRefused(String option) throws IOException {
    var directory = Path.of("/nowhere/data");
    assertThat(
            new InitDb(BIN, OS_USER, directory, directory, SUPERUSER, List.of(option))
                .run(PATIENCE))
        .isInstanceOfSatisfying(
            Outcome.Failed.class,
            failed -> assertThat(failed.reason()).contains("bootstrap.initdb"));
  }

  @Test
  void failedInitdbLeavesNothingBehind() throws IOException {
    var node = fixture.node("failing");
    var initDb =
        new InitDb(
            BIN, OS_USER, node.dataDir(), node.home(), SUPERUSER, List.of("locale=no_SUCH.locale"));
    assertThat(initDb.run(PATIENCE)).isInstanceOf(Outcome.Failed.class);
    assertThat(node.dataDir()).doesNotExist();
  }

  @Test
  void superuserWithoutAPasswordNeedsAChosenAuthentication() throws IOException {
    var node = fixture.node("trusting");
    var nobody = new Credentials("another", Optional.empty());
    assertThat(
            new InitDb(BIN, OS_USER, node.dataDir(), node.home(), nobody, List.of()).run(PATIENCE))
        .isInstanceOf(Outcome.Failed.class);
    PgFixture.assertDone(
        new InitDb(BIN, OS_USER, node.dataDir(), node.home(), nobody, List.of("auth=trust"))
            .run(PATIENCE));
  }

  @Test
  void messagesAreNotInTheLanguageOfTheLocale() throws Exception {
    var node = fixture.node("locale");
    PgFixture.assertDone(
        new InitDb(BIN, OS_USER, node.dataDir(), node.home(), SUPERUSER, List.of("locale=C.UTF-8"))
            .run(PATIENCE));

    assertThat(node.dataDir().resolve("postgresql.conf"))
        .content()
        .contains("lc_time = 'C.UTF-8'")
        .containsPattern("\nlc_messages = '?C'?\\s");
  }
}
