package dev.matriarch.routing.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.EffectiveRouting;
import dev.matriarch.config.dynamic.PoolBudget;
import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestInstance;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.connection.Sql;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.sql.LookupFunction;
import dev.matriarch.postgres.sql.LookupRole;
import dev.matriarch.postgres.sql.LookupUpkeep;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.pooler.CatalogAccess;
import dev.matriarch.protocol.pooler.PoolerAction;
import dev.matriarch.protocol.pooler.PoolerResult;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** A server with TLS, a PgBouncer with the shipped configuration, and the agent's work on both. */
public final class PooledServer implements AutoCloseable {
  public final int port = FreePorts.next();
  public final Path root = TestPlace.directory("matriarch-actors");
  public final Path socket = root.resolve(".s.PGSQL." + port);
  public final TestHost host;
  public final LoginUpkeep logins;
  final ConsoleWork work;
  volatile boolean isCutOff;

  private final LookupUpkeep upkeep = new LookupUpkeep();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final Connection session;
  private final Process process;
  private volatile DynamicSettings dynamic;
  private Endpoint target;

  public PooledServer(String version, List<String> hba, UnaryOperator<String> edit)
      throws Exception {
    this(version, hba, edit, "{'*': '', alias: dbname=closed}");
  }

  /** With these entries in the member's own file. */
  PooledServer(String version, List<String> hba, UnaryOperator<String> edit, String databases)
      throws Exception {
    PgFixture.own(root);
    certify("member", "127.0.0.1");
    Files.copy(root.resolve("member.crt"), root.resolve("ca.crt"));
    host =
        new TestHost(
            "a",
            root,
            ", password_encryption: scram-sha-256, ssl: on, ssl_cert_file: %s/member.crt, ssl_key_file: %1$s/member.key"
                .formatted(root),
            """
                pgbouncer: {username: "look'up", password: secret}
              pg_hba: ['%s']
            pgbouncer: {socket: %s, databases: %s}
            """
                .formatted(String.join("', '", hba), socket, databases));
    dynamic = host.dynamic();
    target = host.endpoint();
    assertThat(host.postgres.initialise(dynamic, () -> HostClock.bootMillis() + 3_600_000, _ -> {}))
        .isInstanceOf(Outcome.Done.class);
    session = host.connect();
    setAccess(CatalogAccess.KEEP);
    var withTls =
        Files.readString(root.resolve("agent.yml"))
            .replace(
                "cluster:\n",
                "cluster:\n  tls: {certfile: %s/member.crt, keyfile: %1$s/member.key, cafile: %1$s/ca.crt}\n"
                    .formatted(root));
    var agent = ((SettingsResult.Loaded) SettingsLoader.parse(withTls)).settings();
    var postgres = new PostgresHost(() -> agent, host.postgres.resources());
    logins =
        new LoginUpkeep(
            postgres,
            new Problems(),
            () -> Optional.of(new LoginUpkeep.Cluster(dynamic, true, budget())));
    work =
        new ConsoleWork(
            postgres,
            socket,
            new HoldFile(root.resolve("hold"), Path.of("/bin/true")),
            logins,
            new DatabaseList(
                postgres,
                new Problems(),
                () -> {
                  var named = EffectiveRouting.of(agent, dynamic).pgBouncer().databases();
                  return budget().map(it -> it.applyTo(named)).orElse(named);
                }),
            () -> isCutOff);
    var _ = work.perform(new PoolerAction.Route(Optional.empty()));
    Files.writeString(
        root.resolve("userlist.txt"), "\"look'up\" \"secret\"\n\"monitor\" \"secret\"\n");
    configure(edit);
    var program =
        TestInstance.run(
            Optional.empty(),
            Path.of("../deploy/lib/pgbouncer.sh").toAbsolutePath().toString(),
            version);
    process =
        new ProcessBuilder(
                PgCommand.asUser(PgFixture.OS_USER, List.of(program, "-q", root + "/own.ini")))
            .start();
    TestHost.eventually("PgBouncer listens", () -> Files.exists(socket));
    round();
    var _ = timer.scheduleWithFixedDelay(this::round, 200, 200, TimeUnit.MILLISECONDS);
  }

  private Optional<PoolBudget> budget() {
    return PoolBudget.of(dynamic, 1);
  }

  /** Writes a self-signed certificate and its key. */
  public void certify(String name, String address) {
    TestInstance.run(
        PgFixture.OS_USER,
        "openssl req -x509 -nodes -subj /CN=%2$s -newkey ec -pkeyopt ec_paramgen_curve:P-256 -addext subjectAltName=IP:%3$s -keyout %1$s/%2$s.key -out %1$s/%2$s.crt"
            .formatted(root, name, address)
            .split(" ", -1));
  }

  public synchronized void configure(UnaryOperator<String> edit) throws IOException {
    var own =
        """
        listen_addr = 127.0.0.1
        stats_users = monitor
        client_tls_sslmode = prefer
        client_tls_cert_file = %1$s/member.crt
        client_tls_key_file = %1$s/member.key
        server_tls_sslmode = require
        """
            .formatted(root);
    Files.writeString(
        root.resolve("own.ini"),
        edit.apply(Files.readString(Path.of("../deploy/src/main/dist/conf/pgbouncer.ini")))
            .replace("6432", "" + port)
            .replace("listen_addr = *", own)
            .replaceAll("/var/(run|log)/postgresql|/etc/pgbouncer", root.toString())
            .replace("/var/lib/matriarch", root + "/state"));
  }

  public static DynamicSettings secure() {
    return DynamicSettingsReader.read(
            Map.of("security", Map.of("pgbouncer_hba", true, "verify_servers", true)))
        .settings();
  }

  public void apply(DynamicSettings next) {
    dynamic = next;
    round();
  }

  public synchronized void setAccess(CatalogAccess access) {
    assertThat(LookupRole.ensure(session, host.agent, access)).isInstanceOf(Outcome.Done.class);
  }

  public synchronized void round() {
    try {
      var _ =
          upkeep.run(
              host.postgres.local(),
              session,
              LookupFunction.of("look'up", host.settings(), dynamic.security()));
    } catch (SQLException | InterruptedException e) {
      throw new AssertionError(e);
    }
    logins.refresh();
    var primary = Optional.of(target);
    assertThat(work.perform(new PoolerAction.Route(primary)))
        .isEqualTo(new PoolerResult.Routed(primary));
  }

  /** Does what the agent does when it learns of another primary. */
  synchronized void routeTo(Endpoint primary) {
    target = primary;
    round();
    assertThat(perform(new PoolerAction.Evict())).isEqualTo(new PoolerResult.Done());
  }

  synchronized PoolerResult perform(PoolerAction.Work action) {
    return work.perform(action);
  }

  Console console() throws IOException {
    var tools = host.postgres.resources().tools().found().orElseThrow();
    return new Console(Console.command(tools, socket));
  }

  public Connection connect(
      int to, String role, String password, String database, String from, String sslMode)
      throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/%s?localSocketAddress=%s&sslmode=%s&preferQueryMode=simple&sslResponseTimeout=60000&socketTimeout=60"
            .formatted(to, database, from, sslMode),
        role,
        password);
  }

  public String log() throws IOException {
    return Files.readString(root.resolve("pgbouncer.log"));
  }

  @Override
  public void close() throws IOException {
    timer.close();
    work.close();
    process.destroyForcibly().onExit().join();
    Sql.discard(session);
    host.close();
  }
}
