package dev.matriarch.actors.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.ChildJvm;
import dev.matriarch.actors.TestHost;
import dev.matriarch.actors.postgres.PgFixture;
import dev.matriarch.actors.postgres.TestInstance;
import dev.matriarch.actors.postgres.TestPorts;
import dev.matriarch.actors.postgres.connection.Sql;
import dev.matriarch.actors.postgres.os.PgCommand;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real PgBouncer in front of a real server. */
@Tag("clients")
class ConsoleWorkTest {
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final int port = TestPorts.next();
  private TestInstance server;
  private TestHost host;
  private Path socket;

  /** Evicts as a new agent does. */
  static final class Eviction {
    private Eviction() {}

    static void main(String[] args) throws IOException {
      try (var host = new TestHost("a"); var work = work(host, Path.of(args[0]))) {
        assertThat(work.perform(new PoolerAction.Evict())).isEqualTo(new PoolerResult.Done());
      }
    }
  }

  private static ConsoleWork work(TestHost host, Path socket) {
    return new ConsoleWork(host.postgres, socket, new HoldFile(host.root().resolve("hold"), Path.of("/bin/true")));
  }

  private <T extends AutoCloseable> T closedLater(T resource) {
    opened.addFirst(resource);
    return resource;
  }

  private void start(String version, String primary) throws Exception {
    var script = Path.of("../deploy/lib/pgbouncer.sh").toAbsolutePath().toString();
    var program = TestInstance.run(Optional.empty(), script, version);
    server = closedLater(TestInstance.create());
    var _ = server.primary();
    host = closedLater(new TestHost("a"));
    PgFixture.own(host.root());
    socket = host.root().resolve(".s.PGSQL." + port);
    var databases = DatabasesFile.of(host.agent);
    databases.write(DatabasesFile.text(new Endpoint(primary, server.port), host.agent.pgBouncer().databases()), server.user);
    Files.writeString(host.root().resolve("users"), "\"postgres\" \"\"\n");
    var file = Files.writeString(host.root().resolve("own.ini"),
            """
            [databases]
            unmanaged = host=127.0.0.1 port=%d dbname=postgres
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %d
            listen_backlog = 4096
            unix_socket_dir = %s
            auth_type = trust
            auth_file = %3$s/users
            pool_mode = transaction
            max_client_conn = 20000
            client_login_timeout = 0
            server_login_retry = 0.1
            ignore_startup_parameters = extra_float_digits
            %%include %s
            """
                .formatted(server.port, port, host.root(), databases.path()));
    var process = new ProcessBuilder(PgCommand.asUser(PgFixture.OS_USER, List.of(program, "-q", "" + file))).start();
    opened.addFirst(() -> process.destroyForcibly().waitFor());
    TestHost.eventually("PgBouncer listens", () -> Files.exists(socket));
  }

  @AfterEach
  void stop() throws Exception {
    for (var resource : opened) {
      resource.close();
    }
  }

  private Connection inTransaction(String database) throws SQLException {
    var url = "jdbc:postgresql://127.0.0.1:%d/%s?user=postgres".formatted(port, database);
    var client = closedLater(DriverManager.getConnection(url));
    Sql.execute(client, "BEGIN");
    return client;
  }

  private void routeElsewhere() {
    var next = Optional.of(host.endpoint());
    try (var work = work(host, socket)) {
      assertThat(work.perform(new PoolerAction.Route(next))).isEqualTo(new PoolerResult.Routed(next));
    }
  }

  @Test
  void anEvictionAmongManyClientsNeedsLittleMemory() throws Exception {
    start("1.24", "127.0.0.1");
    for (var i = 0; i < 15_000; i++) {
      var _ = closedLater(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    }
    var client = inTransaction("postgres");
    routeElsewhere();

    ChildJvm.run(Eviction.class, Map.of(), List.of(socket.toString()));

    assertThat(client.isValid(0)).isFalse();
  }
}
