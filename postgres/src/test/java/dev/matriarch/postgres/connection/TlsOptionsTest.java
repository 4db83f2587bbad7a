package dev.matriarch.postgres.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.LibpqLogin;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The agent's sessions and psql, with the same options against one server. */
@Tag("postgres")
class TlsOptionsTest {
  private static final String ENCRYPTED =
      "SELECT CASE WHEN ssl THEN 'tls' ELSE 'plain' END FROM pg_stat_ssl WHERE pid ="
          + " pg_backend_pid()";

  private static TestHost host;

  @BeforeAll
  static void start() throws Exception {
    host = new TestHost("a");
    assertThat(
            host.postgres.initialise(
                host.dynamic(), () -> HostClock.bootMillis() + 1_800_000, _ -> {}))
        .isInstanceOf(Outcome.Done.class);
    TestInstance.run(
        PgFixture.OS_USER,
        "bash",
        "-c",
        Files.readString(Path.of("src/test/resources/tls-files.sh")),
        "bash",
        host.dataDir().toString());
    Files.writeString(
        host.dataDir().resolve("pg_hba.conf"),
        """
        hostssl all,replication bycert all cert
        host all,replication bycert all reject
        host all trusted all trust
        hostssl all onlytls all scram-sha-256
        host all onlytls all reject
        host all,replication all all scram-sha-256
        """);
    for (var role : List.of("bycert", "trusted", "onlytls", "app")) {
      host.execute(
          "SET password_encryption = 'scram-sha-256'; CREATE ROLE %s LOGIN REPLICATION PASSWORD 'secret'"
              .formatted(role));
    }
    host.execute("ALTER SYSTEM SET ssl = on");
    host.execute("ALTER SYSTEM SET ssl_ca_file = 'ca.crt'");
    host.execute("SELECT pg_reload_conf()");
    TestHost.eventually("TLS", () -> !ServedCertificates.of(host.endpoint()).isEmpty());
  }

  @AfterAll
  static void stop() throws IOException {
    host.close();
  }

  @Test
  void readingTheServersCertificateLeavesNothingInItsLog() throws Exception {
    var log = host.postgres.resources().guardian().serverLog();
    var before = Files.readString(log).length();

    for (var i = 0; i < 5; i++) {
      assertThat(ServedCertificates.of(host.endpoint())).isNotEmpty();
    }

    host.execute("DO $$ BEGIN RAISE LOG 'after the probes'; END $$");
    assertThat(Files.readString(log).substring(before))
        .contains("after the probes")
        .doesNotContain("could not");
  }

  /** The result is {@code tls}, {@code plain}, or part of the agent's message where both fail. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          bycert  | key=rsa.key | tls
          bycert  | key=rsa.traditional | tls
          bycert  | key=rsa.der | tls
          bycert  | key=pss.key | tls
          bycert  | key=ec.key | tls
          bycert  | key=ec.traditional | tls
          bycert  | key=ec.parameters | tls
          bycert  | key=ec.der | tls
          bycert  | key=ec.pk8 | tls
          bycert  | key=p384.key | tls
          bycert  | key=ed25519.key | tls
          bycert  | key=chained.key | tls
          bycert  | key=rsa.aes256 | tls
          bycert  | key=ec.aes192 | tls
          bycert  | key=ec.des3 | tls
          bycert  | key=ec.sha1 | tls
          bycert  | key=ec.pkcs12 sslpassword=ascii | tls
          bycert  | key=ec.traditional-aes128 | tls
          bycert  | key=rsa.traditional-des3 | tls
          bycert  | key=rsa.crlf | tls
          bycert  | key=ec.aes256 sslpassword=wrong | passphrase is wrong
          bycert  | key=ec.key sslkey=rsa.key | does not match
          bycert  | key=ec.missing | ec.missing
          bycert  | key=foreign.key | ended the TLS handshake
          bycert  | sslmode=require | client certificate
          app     | key=ec.missing | plain
          app     | sslmode=disable | plain
          app     | sslmode=allow | plain
          onlytls | sslmode=allow | tls
          app     | sslmode=prefer | tls
          app     | sslmode=prefer sslrootcert=other.crt | plain
          app     | sslmode=require sslrootcert=missing | tls
          app     | sslmode=require sslrootcert=other.crt | could not verify
          app     | sslmode=verify-ca sslrootcert=missing | could not verify
          app     | sslmode=verify-ca sslrootcert=server.crt | no root certificate
          app     | sslmode=verify-ca sslrootcert=ca.crt host=localhost | tls
          app     | sslmode=verify-full sslrootcert=ca.crt host=localhost | not for localhost
          app     | sslmode=verify-full sslrootcert=ca.crt | tls
          app     | sslmode=verify-full sslrootcert=system | could not verify
          app     | sslmode=require sslrootcert=ca.crt sslcrl=clean/ca.crl | tls
          app     | sslmode=require sslrootcert=ca.crt sslcrl=missing | tls
          app     | sslmode=require sslrootcert=ca.crt sslcrl=revoked/ca.crl | revoked
          app     | sslmode=require sslrootcert=ca.crt sslcrl=expired.crl | revocation status
          app     | sslmode=require sslrootcert=ca.crt sslcrldir=clean | tls
          app     | sslmode=require sslrootcert=ca.crt sslcrldir=revoked | revoked
          app     | sslmode=require sslrootcert=ca.crt sslcrldir=empty | revocation status
          app     | channel_binding=require | tls
          app     | channel_binding=require sslmode=disable | inding
          trusted | channel_binding=require | inding
          app     | channel_binding=yes | must be one of
          app     | gssencmode=prefer | tls
          app     | sslnegotiation=direct | needs sslmode=require
          """)
  void theAgentLogsInExactlyWherePsqlDoes(String user, String options, String result)
      throws SQLException {
    var role = role(user, options);
    if (Set.of("tls", "plain").contains(result)) {
      assertThat(psql(role)).isEqualTo(result);
      assertThat(agent(role)).contains(result);
    } else {
      assertThat(psql(role)).startsWith("psql: error: ");
      assertThatThrownBy(() -> agent(role))
          .hasMessageContaining(result)
          .matches(it -> PgConnection.isRefusal((SQLException) it), "is a refusal");
    }
  }

  @Test
  void optionsThatOnlyLibpqSupportsAreReported() {
    assertThat(psql(role("bycert", "key=ec.scrypt"))).isEqualTo("tls");
    assertThatThrownBy(() -> agent(role("bycert", "key=ec.scrypt")))
        .hasMessageContaining("openssl pkey -aes256");
    assertThat(new TlsOptions(Map.of("gssencmode", "require")).unsupported()).isPresent();
  }

  @Test
  void directNegotiationNeedsPostgreSql17() throws SQLException {
    var role = role("app", "sslmode=require sslnegotiation=direct");
    if (TestPrograms.BINARIES.version().major() >= 17) {
      assertThat(agent(role)).contains("tls");
    } else {
      assertThatThrownBy(() -> agent(role)).isInstanceOf(SQLException.class);
    }
  }

  @Test
  void libpqGetsAnEncryptedKeyWithoutItsPassphrase() {
    var login = new LibpqLogin(host.postgres);
    var role = role("bycert", "key=ec.aes256");

    assertThat(login.unlocked(role).tls()).doesNotContainKey("sslpassword");
    assertThat(psql(login.unlocked(role))).isEqualTo("tls");
    assertThat(login.failure(host.endpoint(), role)).isEmpty();
  }

  @Test
  void theOwnServerIsNotVerified() throws SQLException {
    var role = role("onlytls", "sslmode=verify-full sslrootcert=other.crt");
    host.execute("ALTER ROLE onlytls SUPERUSER");
    try (var connection =
        new PgConnection(
                host.endpoint(),
                Optional.empty(),
                Optional.empty(),
                "postgres",
                role,
                Optional.of(host.dataDir()))
            .open("test", TestHost.PATIENCE)) {
      assertThat(Sql.value(connection, ENCRYPTED)).contains("tls");
    }
  }

  /** {@code key=NAME.FORM} stands for that key, its certificate and the passphrase. */
  private static Credentials role(String user, String options) {
    var tls = new TreeMap<String, String>();
    for (var option :
        options
            .replaceFirst("^key=(\\w+)", "sslpassword=sesame+ouvre sslcert=$1.crt sslkey=$1")
            .split(" ", -1)) {
      var pair = option.split("=", -1);
      var isFile = pair[0].matches("ssl(.*cert|key|crl.*)") && !pair[1].equals("system");
      tls.put(
          pair[0], isFile ? host.dataDir().resolve(pair[1]).toString() : pair[1].replace('+', ' '));
    }
    return new Credentials(user, Optional.of("secret"), tls);
  }

  private static Optional<String> agent(Credentials role) throws SQLException {
    var server = new Endpoint(role.tls().getOrDefault("host", "127.0.0.1"), host.endpoint().port());
    try (var connection = PgConnection.to(server, role).open("test", TestHost.PATIENCE)) {
      return Sql.value(connection, ENCRYPTED);
    }
  }

  private static String psql(Credentials role) {
    var conninfo =
        new StringBuilder(
            "host=127.0.0.1 dbname=postgres password=secret port=%d user=%s"
                .formatted(host.endpoint().port(), role.username()));
    role.tls().forEach((keyword, value) -> conninfo.append(" %s='%s'".formatted(keyword, value)));
    var argv = List.of("psql", "-XAtw", "-c", ENCRYPTED, conninfo.toString());
    var user = OsUser.of(host.dataDir());
    var ended =
        (PgCommand.Result.Exited)
            new PgCommand(user.switchTo(), argv, user.environment()).run(TestHost.PATIENCE);
    return ended.code() == 0 ? ended.stdout().strip() : ended.outputTail();
  }
}
