package dev.matriarch.app.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.process.PgBinaries;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * A real server and its PgBouncers on loopback, with the certificate of {@code init --secure}. They
 * admit only TLS with a password.
 */
final class SecuredServer implements AutoCloseable {
  static final String PASSWORD = "secret";

  final int port = FreePorts.next();
  final Path ca;

  private final Path folder;
  private final List<Process> poolers = new ArrayList<>();
  private final Path bin =
      ((PgBinaries.Search.Found)
              PgBinaries.find(
                  Optional.ofNullable(System.getProperty("tests.postgresql"))
                      .filter(it -> !it.isBlank())
                      .map(Path::of),
                  Optional.empty()))
          .binaries()
          .directory();

  SecuredServer(Path folder) throws IOException {
    this.folder = folder;
    ca = init(folder.resolve("main"));
    run("chown", "-R", "postgres", folder.toString());
    shell(
        """
        initdb --no-sync --locale=C -E UTF8 data
        cat >>data/postgresql.conf <<END
        listen_addresses = '127.0.0.1, ::1'
        port = $1
        unix_socket_directories = '$PWD'
        max_connections = 200
        fsync = off
        password_encryption = scram-sha-256
        ssl = on
        ssl_cert_file = '$PWD/main/node1/member.crt'
        ssl_key_file = '$PWD/main/node1/member.key'
        END
        printf 'local all all trust\\nhost all postgres all trust\\nhostssl all all all scram-sha-256\\n' >data/pg_hba.conf
        pg_ctl start -D data -l log
        """);
  }

  /** Writes the files of a new cluster, and returns the path of its CA's certificate. */
  static Path init(Path directory) {
    System.setProperty("matriarch.home", "../deploy/src/main/dist");
    try {
      var init =
          Invoked.run(
              "init",
              "main",
              "192.0.2.1",
              "192.0.2.2",
              "192.0.2.3",
              "--secure",
              "--dir=" + directory);
      assertThat(init.status()).as(init.err()).isZero();
      return directory.resolve("ca.crt");
    } finally {
      System.clearProperty("matriarch.home");
    }
  }

  /** Creates a role and its database, with the tables of {@code deploy/lib/drivers.sh}. */
  void create(String database, String user) throws SQLException {
    execute("postgres", "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(quoted(user), PASSWORD));
    execute("postgres", "CREATE DATABASE " + quoted(database));
    execute(
        database,
        "CREATE TABLE credits (name text, session int, number int); CREATE TABLE debits (LIKE"
            + " credits); GRANT ALL ON credits, debits TO "
            + quoted(user));
  }

  private static String quoted(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  private void execute(String database, String sql) throws SQLException {
    var login = new Properties();
    login.setProperty("user", "postgres");
    var url = "jdbc:postgresql://127.0.0.1:%d/".formatted(port);
    try (var connection =
            DriverManager.getConnection(
                url + URLEncoder.encode(database, StandardCharsets.UTF_8), login);
        var statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /**
   * Starts a PgBouncer for the user {@code app}, and returns its port. Before 1.21, it discards
   * named statements as the agent has it do.
   */
  int startPgBouncer(String version) throws IOException {
    var own = FreePorts.next();
    var ini = folder.resolve(own + ".ini");
    Files.writeString(folder.resolve("users"), "\"app\" \"%s\"\n".formatted(PASSWORD));
    Files.writeString(
        ini,
        """
        [databases]
        * = host=127.0.0.1 port=%d
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = %d
        unix_socket_dir = %s
        pool_mode = transaction
        default_pool_size = 2
        ignore_startup_parameters = extra_float_digits
        auth_type = scram-sha-256
        auth_file = users
        server_tls_sslmode = require
        client_tls_sslmode = require
        client_tls_cert_file = main/node1/member.crt
        client_tls_key_file = main/node1/member.key
        %s
        """
            .formatted(
                port,
                own,
                folder,
                version.equals("1.18")
                    ? "server_reset_query_always = 1\nserver_reset_query = DEALLOCATE ALL"
                    : ""));
    poolers.add(
        asPostgres(script("pgbouncer.sh", version), "-q", ini.toString()).inheritIO().start());
    shell("timeout 60 sh -c 'until [ -S .s.PGSQL.%d ]; do sleep 0.05; done'".formatted(own));
    return own;
  }

  /** The path that a script of {@code deploy/lib} prints. */
  static String script(String name, String argument) throws IOException {
    var script = Path.of("../deploy/lib", name).toAbsolutePath().toString();
    return run(script, argument).lines().toList().getLast();
  }

  private void shell(String script) throws IOException {
    var builder = asPostgres("bash", "-ec", script, "bash", Integer.toString(port));
    builder.environment().merge("PATH", bin.toString(), (rest, first) -> first + ":" + rest);
    run(builder);
  }

  private ProcessBuilder asPostgres(String... command) {
    var words =
        new ArrayList<>(
            List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    words.addAll(List.of(command));
    return new ProcessBuilder(words).directory(folder.toFile());
  }

  private static String run(String... command) throws IOException {
    return run(new ProcessBuilder(command));
  }

  private static String run(ProcessBuilder builder) throws IOException {
    var process = builder.redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.onExit().join().exitValue()).as(output).isZero();
    return output;
  }

  @Override
  public void close() throws IOException {
    poolers.forEach(it -> it.destroyForcibly().onExit().join());
    shell("pg_ctl stop -D data -m immediate");
  }
}
