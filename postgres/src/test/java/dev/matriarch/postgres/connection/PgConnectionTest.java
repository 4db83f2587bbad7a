package dev.matriarch.postgres.connection;

import static dev.matriarch.postgres.PgFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PgFixture.Node;
import dev.matriarch.protocol.model.Endpoint;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.TimeZone;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.PasswordUtil;

@Tag("postgres")
class PgConnectionTest {
  private static PgFixture fixture;
  private static Node primary;
  private static Node standby;

  @BeforeAll
  static void open() throws Exception {
    fixture = new PgFixture();
    primary = fixture.primary("a");
    standby = fixture.standby("b", primary);
  }

  @AfterAll
  static void close() throws IOException {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "10.0.0.1,127.0.0.1 | 127.0.0.1 | 10.0.0.1",
        "10.0.0.1, ::1 | ::1 | 10.0.0.1",
        "10.0.0.1,localhost | localhost | 10.0.0.1",
        "127.0.0.1,10.0.0.1 | 127.0.0.1 | ",
        "10.0.0.1,10.0.0.2 | 10.0.0.1 | ",
        "* | 127.0.0.1 | ",
        "0.0.0.0 | 127.0.0.1 | ",
        ":: | ::1 | ",
        "fd00::1,0.0.0.0 | 127.0.0.1 | fd00::1",
      })
  void theAgentLogsInWhereTheHostsOwnProgramsDo(String listened, String at, String otherwise) {
    var connection = PgConnection.local(listening(listened));
    assertThat(connection.server()).isEqualTo(new Endpoint(at, primary.port()));
    assertThat(connection.otherwise().map(Endpoint::host))
        .isEqualTo(Optional.ofNullable(otherwise));
  }

  private static PostgresSettings listening(String addresses) {
    var settings = primary.settings();
    return settings.withListenAddresses(addresses);
  }

  /**
   * The standby plays the address that accepts the login, because it has its own {@code
   * pg_hba.conf}.
   */
  @Test
  void aLoginThatOneAddressRefusesTriesTheOtherAndRemembersIt() throws Exception {
    var guest = new Credentials("guest", Optional.of("secret"));
    primary.execute("CREATE ROLE guest LOGIN PASSWORD 'secret'");
    PgFixture.eventually(
        () -> standby.query("SELECT count(*) FROM pg_roles WHERE rolname = 'guest'").equals("1"));
    var hba = primary.dataDir().resolve("pg_hba.conf");
    Files.writeString(hba, "host all guest all reject\n" + Files.readString(hba));
    primary.execute("SELECT pg_reload_conf()");
    assertThatThrownBy(() -> PgConnection.to(primary.endpoint(), guest).open("test", PATIENCE))
        .hasMessageContaining("pg_hba.conf rejects");

    var either =
        new PgConnection(
            primary.endpoint(),
            Optional.of(standby.endpoint()),
            Optional.empty(),
            "postgres",
            guest);
    assertThat(ask(either, "SELECT pg_is_in_recovery()")).isEqualTo("t");
    var refusals = refusals();
    assertThat(ask(either, "SELECT pg_is_in_recovery()")).isEqualTo("t");
    assertThat(refusals()).isEqualTo(refusals);
  }

  private static long refusals() throws IOException {
    try (var lines = Files.lines(primary.log())) {
      return lines.filter(it -> it.contains("pg_hba.conf rejects")).count();
    }
  }

  @Test
  void aServerThatDoesNotRespondIsTriedOnce() throws Exception {
    try (var frozen = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      var server = new Endpoint("127.0.0.1", frozen.getLocalPort());
      assertThatThrownBy(
              () -> PgConnection.to(server, PgFixture.SUPERUSER).open("test", Duration.ZERO))
          .isInstanceOf(SQLException.class)
          .hasRootCauseInstanceOf(SocketTimeoutException.class);
      frozen.accept().close();
      frozen.setSoTimeout(1);
      assertThatThrownBy(frozen::accept).isInstanceOf(SocketTimeoutException.class);
    }
  }

  /** {@code scram_iterations} of PostgreSQL 16 and newer makes such passwords. */
  @Test
  void aPasswordMayHaveAnyNumberOfRounds() throws Exception {
    var salt = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    var verifier = PasswordUtil.encodeScramSha256("secret".toCharArray(), 100_001, salt);
    primary.execute("CREATE ROLE hardened LOGIN PASSWORD '%s'".formatted(verifier));
    var hardened = new Credentials("hardened", Optional.of("secret"));
    assertThat(ask(PgConnection.to(primary.endpoint(), hardened), "SELECT current_user"))
        .isEqualTo("hardened");
  }

  @Test
  void noServerHasToKnowTheHostsTimeZone() throws Exception {
    var before = TimeZone.getDefault();
    var known = primary.query("SELECT string_agg(name, ' ') FROM pg_timezone_names").split(" ");
    var unknown = new TreeSet<>(List.of(TimeZone.getAvailableIDs()));
    List.of(known).forEach(unknown::remove);
    TimeZone.setDefault(TimeZone.getTimeZone(unknown.first()));
    try {
      var zone = ZoneId.systemDefault();
      ServerTimeZone.install();
      assertThat(ask(PgConnection.to(primary.endpoint(), PgFixture.SUPERUSER), "SHOW TimeZone"))
          .isEqualTo("GMT");
      assertThat(ZoneId.systemDefault()).isEqualTo(zone);
      for (var at : List.of(Instant.parse("2026-01-01T00:00:00Z"), Instant.now())) {
        assertThat(TimeZone.getDefault().getOffset(at.toEpochMilli()))
            .isEqualTo(zone.getRules().getOffset(at).getTotalSeconds() * 1000);
      }
    } finally {
      TimeZone.setDefault(before);
    }
  }

  private static String ask(PgConnection at, String sql) throws SQLException {
    try (var connection = at.open("test", PATIENCE);
        var statement = connection.createStatement();
        var row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }
}
