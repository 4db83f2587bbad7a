package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each form of {@code dsn} in its real driver, against a real server and PgBouncer. */
@Tag("drivers")
@Timeout(value = 900, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DsnDriversTest {
  private static final List<String> FORMS =
      List.of(
          "libpq",
          "url",
          "jdbc",
          "sqlalchemy",
          "django",
          "psycopg",
          "asyncpg",
          "node-postgres",
          "pgx",
          "pgx4");

  /** The programs of {@code deploy/lib/drivers.sh} that are not named after their form. */
  private static final Map<String, String> PROGRAMS =
      Map.of(
          "libpq",
          "psycopg2",
          "url",
          "psycopg2",
          "jdbc",
          "hikari",
          "psycopg-in-sqlalchemy",
          "sqlalchemy");

  /** Beyond the fifth use, at which drivers give a statement a name. */
  private static final int ROWS_PER_SESSION = 8;

  private static final String ODD_DATABASE = "/a b'c\"d\\'e%2Ff%+&=;:@,$[é😀]/";

  /** Without a comma, which asyncpg does not escape in SCRAM. */
  private static final String ODD_USER = "u 'v\"\\/%41+&=:@?#ü";

  @TempDir private static Path folder = Path.of("");
  private static Path programs = Path.of("");
  private static @Nullable SecuredServer server;

  @BeforeAll
  static void start() throws IOException, SQLException {
    assumeThat(RootAccess.isRoot()).isTrue();
    SecuredServer.script("drivers.sh", "all");
    programs = Path.of(SecuredServer.script("drivers.sh", "psycopg2")).resolveSibling("");
    server = new SecuredServer(folder);
    server.create("shop", "app");
    server.create(ODD_DATABASE, ODD_USER);
    server.create(ODD_DATABASE + "?#", ODD_USER + "2");
  }

  @AfterAll
  static void stop() throws IOException {
    if (server != null) {
      server.close();
    }
  }

  private static SecuredServer server() {
    return Objects.requireNonNull(server);
  }

  @Test
  void oddNamesAndAnIpv6AddressArriveIntact() throws IOException {
    var ca = Files.copy(server().ca, folder.resolve("c a'&%41+=\\.crt"));
    var strings = new LinkedHashMap<String, String>();
    for (var form : FORMS) {
      // dsn refuses these two characters for node-postgres.
      var isNode = form.equals("node-postgres");
      strings.put(
          form,
          print(
              form,
              "",
              "--route=direct",
              "--host=::1",
              "--dbname=" + ODD_DATABASE + (isNode ? "" : "?#"),
              "--user=" + ODD_USER + (isNode ? "" : "2"),
              "--sslrootcert=" + ca));
    }

    assertThat(strings.values()).allMatch(it -> it.contains("verify-ca"));
    assertThat(firstErrors(strings, server().port)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1.18, false", "newest, true"})
  void eachDriverWritesThroughPgBouncer(String version, boolean keepsStatements)
      throws IOException {
    var status =
        """
        , "pgbouncer": ["open"], "pgbouncer_processes": [{"version": "%s", "prepared_statements": %s}]\
        """
            .formatted(version, keepsStatements);
    var strings = printAll(status, "--route=pooled", "--sslrootcert=" + server().ca);
    strings.put("psycopg-in-sqlalchemy", strings.get("psycopg"));

    assertThat(strings.values()).allMatch(it -> it.contains("verify-full"));
    assertThat(firstErrors(strings, server().startPgBouncer(version))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, verify-full", "::1, verify-ca"})
  void noDriverAcceptsAServerOfAnotherCa(String host, String mode, @TempDir Path parent)
      throws IOException {
    var other = SecuredServer.init(parent.resolve("other"));
    var strings = printAll("", "--route=direct", "--host=" + host, "--sslrootcert=" + other);

    assertThat(strings.values()).allMatch(it -> it.contains(mode));
    assertThat(firstErrors(strings, server().port))
        .containsOnlyKeys(FORMS)
        .allSatisfy((_, error) -> assertThat(error).contains("certificat"));
  }

  @Test
  void noDriverWritesOnAPrimaryWithTheReadString() throws IOException {
    var strings = printAll("", "--route=read", "--sslrootcert=" + server().ca);
    strings.put("psycopg-in-sqlalchemy", strings.get("psycopg"));

    assertThat(firstErrors(strings, server().port))
        .containsOnlyKeys(strings.keySet())
        .allSatisfy((_, error) -> assertThat(error).contains("INSERT in a read-only transaction"));
  }

  @Test
  void theServersCertificateDecidesWhichHostIsVerified() throws IOException {
    assertThat(print("url", "", "--route=direct", "--host=192.0.2.1")).contains("verify-full");
    assertThat(print("url", "", "--route=virtual-ip", "--host=192.0.2.9")).contains("verify-ca");
  }

  @Test
  void aServerOfTheClustersCaIsVerifiedAlsoWithoutVerifyServers(@TempDir Path parent)
      throws IOException {
    var cluster =
        """
        {"scope": "main", "members": [
          {"name": "db1", "role": "leader", "state": "running", "host": "127.0.0.1", "port": %d}]}\
        """
            .formatted(server().port);
    var file = parent.resolve("matriarch.yml");
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster))) {
      for (var ca :
          List.of(
              server().ca,
              SecuredServer.init(parent.resolve("other")),
              parent.resolve("missing"))) {
        Files.writeString(file, "cluster: {tls: {cafile: %s}}".formatted(ca));
        var invoked =
            Invoked.run(
                "dsn", "-c", "" + file, "--url", agent.url(), "--for=url", "--route=direct");
        assertThat(invoked.out()).as(invoked.err()).contains(":5000");
        assertThat(invoked.out().contains("verify-full")).isEqualTo(ca.equals(server().ca));
      }
    }
  }

  private static Map<String, String> printAll(String status, String... options) throws IOException {
    var words = new ArrayList<>(List.of("--dbname=shop", "--user=app"));
    words.addAll(List.of(options));
    var strings = new LinkedHashMap<String, String>();
    for (var form : FORMS) {
      strings.put(form, print(form, status, words.toArray(String[]::new)));
    }
    return strings;
  }

  /**
   * Runs {@code dsn} for a cluster whose only member is the server.
   *
   * @param status further fields of that member
   */
  private static String print(String form, String status, String... options) throws IOException {
    var cluster =
        """
        {"scope": "main", "sslmode": "verify-full", "members": [
          {"name": "db1", "role": "leader", "state": "running", "host": "127.0.0.1", "port": %d%s}]}\
        """
            .formatted(server().port, status);
    try (var agent = RecordedAgent.start(Map.of("/cluster", cluster, "/config", "{}"))) {
      var words = new ArrayList<>(List.of("dsn", "--url", agent.url(), "--for", form));
      words.addAll(List.of(options));
      var invoked = Invoked.run(words.toArray(String[]::new));
      assertThat(invoked.out()).as(invoked.err()).hasLineCount(1);
      return invoked.out().strip();
    }
  }

  /**
   * Runs the applications side by side, and returns the errors of those that have one.
   *
   * @param port replaces HAProxy's, which may be in use on this host
   */
  private static Map<String, String> firstErrors(Map<String, String> strings, int port)
      throws IOException {
    var processes = new LinkedHashMap<String, Process>();
    try {
      for (var entry : strings.entrySet()) {
        var string = entry.getValue().replaceFirst("500[023]", Integer.toString(port));
        processes.put(entry.getKey(), startApplication(entry.getKey(), string));
      }
      var errors = new HashMap<String, String>();
      for (var entry : processes.entrySet()) {
        var error = firstError(entry.getValue());
        entry.getValue().destroyForcibly();
        if (!error.isEmpty()) {
          errors.put(entry.getKey(), strings.get(entry.getKey()) + "\n" + error);
        }
      }
      return errors;
    } finally {
      processes.values().forEach(it -> it.destroyForcibly().onExit().join());
    }
  }

  /** The string travels in a file, because this JVM's locale may be unable to encode it. */
  private static Process startApplication(String form, String string) throws IOException {
    var file = Files.writeString(folder.resolve(form + ".dsn"), string);
    var program = programs.resolve(PROGRAMS.getOrDefault(form, form)).toString();
    var builder =
        new ProcessBuilder(
            "bash", "-c", "exec \"$0\" write \"$1\" \"$(<\"$2\")\"", program, form, "" + file);
    builder.environment().putAll(Map.of("PGPASSWORD", SecuredServer.PASSWORD, "LC_ALL", "C.UTF-8"));
    return builder.redirectErrorStream(true).start();
  }

  /** Empty if a session has written its rows before anything went wrong. */
  private static String firstError(Process application) throws IOException {
    var lines = application.inputReader(StandardCharsets.UTF_8);
    var other = new StringBuilder();
    for (var line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.matches("ok \\d %d .*".formatted(ROWS_PER_SESSION))) {
        return "";
      }
      if (line.startsWith("error")) {
        return other + line;
      }
      other.append(line.startsWith("ok") ? "" : line + "\n");
    }
    return other + "the application has exited";
  }
}
