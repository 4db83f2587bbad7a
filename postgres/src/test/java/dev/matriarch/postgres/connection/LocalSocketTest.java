package dev.matriarch.postgres.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.process.PgReload;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The server requires a password over TCP, but not over its Unix socket. */
@Tag("postgres")
class LocalSocketTest {
  private static final Duration PATIENCE = PgFixture.PATIENCE;
  private static PgFixture fixture;
  private static PgFixture.Node node;

  @BeforeAll
  static void start() throws Exception {
    fixture = new PgFixture();
    node = fixture.copy("a");
    node.configure();
    rules("trust");
    node.start();
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  private static void rules(String bySocket) throws IOException {
    Files.writeString(
        node.dataDir().resolve("pg_hba.conf"),
        "local all,replication all %s\nhost all,replication all all scram-sha-256\n"
            .formatted(bySocket));
  }

  private static PgConnection as(Optional<String> password) {
    return new PgConnection(
        node.endpoint(),
        Optional.empty(),
        Optional.of(node.dataDir()),
        "postgres",
        new Credentials("postgres", password));
  }

  private static boolean isBySocket(PgConnection server) throws SQLException {
    try (var connection = server.open("test", PATIENCE);
        var row = connection.createStatement().executeQuery("SELECT inet_client_addr() IS NULL")) {
      return row.next() && row.getBoolean(1);
    }
  }

  @Test
  void withoutAPasswordTheSuperuserComesInByTheSocket() throws Exception {
    assertThat(isBySocket(as(Optional.empty()))).isTrue();
  }

  @Test
  void soDoesTheRoleForReplication() throws Exception {
    try (var connection = as(Optional.empty()).openReplication("test", PATIENCE);
        var row = connection.createStatement().executeQuery("IDENTIFY_SYSTEM")) {
      assertThat(row.next()).isTrue();
    }
  }

  @Test
  void theAgentUsesTcpIfTheSocketRejectsIt() throws Exception {
    rules("reject");
    new PgReload(node.dataDir()).run();
    try {
      var server = as(PgFixture.SUPERUSER.password());
      PgFixture.eventually(() -> !isBySocket(server));
    } finally {
      rules("trust");
      new PgReload(node.dataDir()).run();
    }
    PgFixture.eventually(() -> isBySocket(as(PgFixture.SUPERUSER.password())));
  }

  @Test
  void theAgentUsesTheSocketIfTcpRejectsIt() throws Exception {
    var agent = PgConnection.local(node.settings());
    assertThat(isBySocket(agent)).isFalse();
    Files.writeString(node.dataDir().resolve("pg_hba.conf"), "local all all scram-sha-256\n");
    new PgReload(node.dataDir()).run();
    try {
      PgFixture.eventually(() -> isBySocket(agent));
      PgConnection.localReplication(node.settings()).openReplication("test", PATIENCE).close();
    } finally {
      rules("trust");
      new PgReload(node.dataDir()).run();
    }
    PgFixture.eventually(() -> admitsWithoutPassword());
  }

  @Test
  void aRejectedPasswordDoesNotLockTheAgentOutAndIsStillReported() throws Exception {
    var agent =
        new PgConnection(
            node.endpoint(),
            Optional.empty(),
            Optional.empty(),
            "postgres",
            new Credentials("postgres", Optional.of("newer than the data")),
            Optional.of(node.dataDir()));
    assertThat(isBySocket(agent)).isTrue();
    agent.openReplication("test", PATIENCE).close();
    assertThatThrownBy(agent::checkLogin).hasMessageContaining("password authentication failed");
  }

  private static boolean admitsWithoutPassword() {
    try {
      return isBySocket(as(Optional.empty()));
    } catch (SQLException e) {
      return false;
    }
  }

  @Tag("timing")
  @Test
  void theNetworkTimeoutEndsTheWaitForAResponse() throws Exception {
    try (var connection = as(Optional.empty()).open("test", PATIENCE);
        var statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, 50);
      var began = System.nanoTime();
      assertThatThrownBy(() -> statement.execute("SELECT pg_sleep(60)"))
          .isInstanceOf(SQLException.class);
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isBetween(Duration.ofMillis(50), Duration.ofSeconds(30));
    }
  }
}
