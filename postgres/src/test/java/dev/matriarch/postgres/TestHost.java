package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.postgres.file.AgentDirectory;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.os.KernelMemory;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** One agent's settings and its PostgreSQL, on loopback and in a temporary directory. */
public final class TestHost implements TestServer, AutoCloseable {
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Duration POLL_EVERY = Duration.ofMillis(10);
  public final AgentSettings agent;
  public final PostgresHost postgres;
  private final Path root;

  public TestHost(String name) throws IOException {
    this(name, TestPlace.directory("matriarch-actors"));
  }

  /** Keeps all files in the existing directory {@code root}, which is deleted on close. */
  public TestHost(String name, Path root) throws IOException {
    this(name, root, "");
  }

  /** Appends to {@code postgresql.parameters}, for example {@code ", work_mem: 1MB"}. */
  public TestHost(String name, Path root, String parameters) throws IOException {
    this(name, root, parameters, "", "");
  }

  /** Appends the lines {@code more} to the file, whose last section is {@code postgresql}. */
  public TestHost(String name, Path root, String parameters, String more) throws IOException {
    this(name, root, parameters, "", more);
  }

  /** Appends the lines {@code bootstrap} to the section of that name. */
  public TestHost(String name, Path root, String parameters, String bootstrap, String more)
      throws IOException {
    this(name, root, parameters, bootstrap, more, TestPrograms.BINARIES.directory());
  }

  /** With the PostgreSQL in {@code programs}. */
  public TestHost(
      String name, Path root, String parameters, String bootstrap, String more, Path programs)
      throws IOException {
    this.root = root;
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
    var file = root.resolve("agent.yml");
    Files.writeString(
        file, file(name, root, FreePorts.next(), parameters, bootstrap, programs) + more);
    agent =
        switch (SettingsLoader.load(file)) {
          case SettingsResult.Loaded(var settings, _) -> settings;
          case SettingsResult.Invalid(var problems, _) -> throw new AssertionError(problems);
        };
    AgentDirectory.prepare(agent.cluster().dataDir());
    postgres =
        new PostgresHost(() -> agent, HostResources.of(() -> agent, TestInstallation.GUARDIAN));
  }

  public NodeId name() {
    return agent.name();
  }

  public PostgresSettings settings() {
    return postgres.settings();
  }

  public Endpoint endpoint() {
    return settings().connectAddress();
  }

  public Path root() {
    return root;
  }

  public Path dataDir() {
    return postgres.dataDir();
  }

  public DynamicSettings dynamic() {
    return DynamicSettingsReader.read(agent.bootstrap().dcs()).settings();
  }

  public Optional<Guardian> guardian() {
    return Guardian.find(postgres.resources().guardian().controlDir());
  }

  public long postmaster() throws IOException {
    return Long.parseLong(
        Files.readAllLines(dataDir().resolve("postmaster.pid")).getFirst().strip());
  }

  public void kill() throws IOException {
    ProcessHandle.of(postmaster()).ifPresent(ProcessHandle::destroyForcibly);
  }

  /** Sends a signal, such as {@code STOP}, to the postmaster. */
  public void signal(String signal) throws IOException, InterruptedException {
    signal(signal, postmaster());
  }

  public static void signal(String signal, long process) throws IOException, InterruptedException {
    var kill = new ProcessBuilder("kill", "-" + signal, Long.toString(process)).start();
    assertThat(kill.waitFor()).isZero();
  }

  /** The PID of the process with this {@code backend_type}. */
  public long process(String type) throws SQLException {
    return Long.parseLong(
        query("SELECT pid FROM pg_stat_activity WHERE backend_type = '%s'".formatted(type)));
  }

  /** The state of a server that is down, as its control file says. */
  public String control() {
    return postgres.control() instanceof ControlData.Reading.Read(var data)
        ? data.state().name()
        : "unreadable";
  }

  @Override
  public Connection connect() throws SQLException {
    var url =
        "jdbc:postgresql://127.0.0.1:%d/postgres?connectTimeout=5&socketTimeout=30"
            .formatted(endpoint().port());
    return DriverManager.getConnection(url, "postgres", settings().superuser().password().get());
  }

  /** Asks the server, because its pid file is missing or empty between a stop and a start. */
  public boolean hasRestartedSince(long postmaster) {
    return answers(
        "SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1) = '" + postmaster + "'",
        "f");
  }

  public static void eventually(String what, Callable<Boolean> condition) throws Exception {
    var deadline = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.call()) {
      assertThat(System.nanoTime()).as(what).isLessThan(deadline);
      LockSupport.parkNanos(POLL_EVERY.toNanos());
    }
  }

  @Override
  public void close() throws IOException {
    var guardian = guardian();
    assertThat(postgres.stop(true)).isInstanceOf(Outcome.Done.class);
    if (guardian.isPresent()) {
      guardian.get().close();
      var process = ProcessHandle.of(guardian.get().process().pid());
      if (process.isPresent()) {
        process.get().destroyForcibly();
        ProcessExit.watch(guardian.get().process())
            .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
            .join();
      }
    }
    KernelMemory.release(dataDir());
    TestPlace.delete(root);
  }

  private static String file(
      String name, Path root, int port, String parameters, String bootstrap, Path programs) {
    return """
    scope: test
    name: %1$s
    restapi: {listen: "127.0.0.1:8008", connect_address: "127.0.0.1:8008"}
    cluster:
      listen: 127.0.0.1:%4$d
      connect_address: 127.0.0.1:%4$d
      data_dir: %2$s/state
      members: {a: "127.0.0.1:7400", b: "127.0.0.1:7401", c: "127.0.0.1:7402"}
    bootstrap:
      dcs:
        ttl: 5
        postgresql: {parameters: {max_connections: 50}}
    %7$s
    postgresql:
      listen: 127.0.0.1:%3$d
      connect_address: 127.0.0.1:%3$d
      data_dir: %2$s/data
      bin_dir: %6$s
      parameters: {unix_socket_directories: "", fsync: off, shared_buffers: 16MB%5$s}
      authentication:
        superuser: {username: postgres, password: "super:\\\\secret"}
        replication: {username: repl, password: "repl'secret"}
    """
        .formatted(
            name,
            root,
            port,
            7400 + name.charAt(0) - 'a',
            parameters,
            programs,
            bootstrap.indent(2).stripTrailing());
  }
}
