package dev.matriarch.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.PostgresSettings;
import dev.matriarch.config.settings.PostgresSettings.Credentials;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.data.BaseBackup;
import dev.matriarch.postgres.data.InitDb;
import dev.matriarch.postgres.data.Promote;
import dev.matriarch.postgres.data.SourceWatch;
import dev.matriarch.postgres.file.LogOffset;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.file.TimelineNumbers;
import dev.matriarch.postgres.os.KernelMemory;
import dev.matriarch.postgres.os.OsUser;
import dev.matriarch.postgres.os.PgCommand;
import dev.matriarch.postgres.os.PosixCalls;
import dev.matriarch.postgres.os.ProcessExit;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.postgres.process.ServerProcesses;
import dev.matriarch.postgres.sql.Roles;
import dev.matriarch.postgres.sql.StatusQuery;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.settings.ServerKeys;
import dev.matriarch.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Real PostgreSQL instances on loopback, in a temporary directory; gone when it is closed. */
public final class PgFixture implements AutoCloseable {
  public static final Duration PATIENCE = TestHost.PATIENCE;
  public static final Credentials SUPERUSER =
      new Credentials("postgres", Optional.of("super:\\secret"));
  public static final Credentials REPLICATION = new Credentials("repl", Optional.of("repl'secret"));
  public static final Credentials REWIND =
      new Credentials("rewinder", Optional.of("rewind secret"));
  public static final Path BIN = TestPrograms.BINARIES.directory();
  public static final Optional<String> OS_USER =
      System.getProperty("user.name").equals("root") ? Optional.of("postgres") : Optional.empty();

  /** The fixtures that have not been closed. */
  static final Set<PgFixture> OPEN = ConcurrentHashMap.newKeySet();

  private final Path root;
  private final List<Node> nodes = new ArrayList<>();

  /** The copies of the template, which share a system identifier. */
  private final Set<Node> related = new HashSet<>();

  public PgFixture() throws IOException {
    root = TestPlace.directory("mpg");
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx--x--x"));
    own(root);
    OPEN.add(this);
  }

  /** What all servers have logged. */
  String serverLogs() {
    return nodes.stream()
        .map(it -> "---- %s%n%s".formatted(it.name(), new LogOffset(it.log(), 0).read().orElse("")))
        .collect(Collectors.joining(System.lineSeparator()));
  }

  /** A server without a data directory. */
  public Node node(String name) throws IOException {
    var home = Files.createDirectory(root.resolve(name));
    own(home);
    var node = new Node(name, home, FreePorts.next());
    Files.createDirectory(node.controlDir());
    nodes.add(node);
    return node;
  }

  /** A running primary with the agents' roles; a second one is of another database cluster. */
  public Node primary(String name) throws Exception {
    if (!related.isEmpty()) {
      return newPrimary(name);
    }
    var node = copy(name);
    node.configure();
    node.start();
    return node;
  }

  /** A stopped primary of the template's database cluster, configured like it. */
  public Node copy(String name) throws Exception {
    var node = node(name);
    PgTemplate.get().copyTo(node.dataDir());
    related.add(node);
    return node;
  }

  /** A running primary with a new system identifier. */
  Node newPrimary(String name) throws Exception {
    var node = node(name);
    assertDone(
        new InitDb(BIN, OS_USER, node.dataDir(), node.home(), SUPERUSER, List.of()).run(PATIENCE));
    node.configure("restart_after_crash = off");
    node.start();
    try (var connection = node.connect()) {
      assertDone(Roles.ensure(connection, node.settings()));
    }
    return node;
  }

  /** A running standby that streams from {@code upstream}, which must still have all its WAL. */
  public Node standby(String name, Node upstream) throws Exception {
    var node = copy(name, upstream);
    node.follow(upstream);
    node.start();
    awaitStreaming(node, upstream);
    return node;
  }

  /** A stopped instance that can follow {@code upstream}, configured like it. */
  public Node copy(String name, Node upstream) throws Exception {
    var node = node(name);
    if (related.contains(upstream)) {
      PgTemplate.get().copyTo(node.dataDir(), upstream.dataDir());
      related.add(node);
    } else {
      assertDone(node.clone(upstream));
    }
    return node;
  }

  public static void awaitStreaming(Node standby, Node upstream) throws Exception {
    var timeline = upstream.timeline();
    eventually(() ->
        standby.status().role() instanceof InstanceStatus.Standby role
            && role.isStreaming()
            && role.walReceiver()
                .filter(it ->
                    it.sender().equals(Optional.of(upstream.endpoint()))
                        && it.timeline() == timeline)
                .isPresent());
  }

  public static void eventually(Callable<Boolean> condition) throws Exception {
    TestHost.eventually("waited for " + PATIENCE, condition);
  }

  /** Whether the process is suspended or has exited. */
  public static boolean isStopped(long pid) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(pid), "stat")).contains(") T ");
    } catch (IOException gone) {
      return true;
    }
  }

  public static void assertDone(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Done.class);
  }

  /** A watch that never aborts a base backup or rewind. */
  public static SourceWatch watch(Endpoint source) {
    return new SourceWatch("copy", source, _ -> Optional.empty(), _ -> {});
  }

  public static void own(Path path) throws IOException {
    var owner = OsUser.fileOwner(OS_USER);
    if (owner.isPresent()) {
      owner.get().own(path);
    }
  }

  @Override
  public void close() throws IOException {
    OPEN.remove(this);
    for (var node : nodes) {
      node.kill();
      KernelMemory.release(node.dataDir());
    }
    TestPlace.delete(root);
  }

  /** An instance and what belongs to it. */
  public record Node(String name, Path home, int port) implements TestServer {
    public Path dataDir() {
      return home.resolve("data");
    }

    public Path controlDir() {
      return home.resolve("control");
    }

    public Path log() {
      return home.resolve("log");
    }

    public RebuildMark mark() {
      return new RebuildMark(controlDir());
    }

    public TimelineNumbers numbers() {
      return new TimelineNumbers(dataDir(), controlDir());
    }

    public Endpoint endpoint() {
      return new Endpoint("127.0.0.1", port);
    }

    @Override
    public Connection connect() throws SQLException {
      var connection = PgConnection.to(endpoint(), SUPERUSER).open("test", PATIENCE);
      try (var statement = connection.createStatement()) {
        statement.execute("SET search_path = public");
      }
      return connection;
    }

    public PostgresSettings settings() {
      return new PostgresSettings(
          "127.0.0.1",
          port,
          endpoint(),
          dataDir(),
          dataDir(),
          Optional.empty(),
          Optional.of(BIN),
          home.resolve("pgpass"),
          SUPERUSER,
          REPLICATION,
          Optional.of(REWIND),
          Optional.empty(),
          false,
          false,
          new TreeMap<>(),
          List.of(),
          ServerKeys.NONE,
          Optional.of(true),
          List.of(),
          new TreeMap<>(),
          PATIENCE);
    }

    public Outcome clone(Node upstream) {
      var source = new BaseBackup.Source(upstream.endpoint(), REPLICATION, name, Optional.empty());
      var unsynced = new TreeMap<>(Map.of("no-sync", List.of("")));
      return new BaseBackup(BIN, TestPrograms.TRAITS, OS_USER, dataDir(), home, mark(), unsynced)
          .from(source, watch(upstream.endpoint()));
    }

    public void configure(String... lines) throws IOException {
      var settings =
          new ArrayList<>(
              List.of(
                  "",
                  "listen_addresses = '127.0.0.1'",
                  "port = " + port,
                  "unix_socket_directories = '%s'".formatted(home),
                  "fsync = off",
                  // Deleted with the directory, also after a kill.
                  "dynamic_shared_memory_type = 'mmap'",
                  "shared_buffers = '8MB'",
                  "min_wal_size = '32MB'",
                  "wal_keep_size = '256MB'",
                  "wal_retrieve_retry_interval = '100ms'"));
      settings.addAll(List.of(lines));
      Files.write(dataDir().resolve("postgresql.conf"), settings, StandardOpenOption.APPEND);
    }

    /** Configures the server as a standby of {@code upstream}, from its next start. */
    public void follow(Node upstream) throws IOException {
      var quoted = conninfo(upstream).replace("\\", "\\\\").replace("'", "''");
      configure("primary_conninfo = '%s'".formatted(quoted));
      var signal = dataDir().resolve("standby.signal");
      if (Files.notExists(signal)) {
        own(Files.createFile(signal));
      }
    }

    public void followByReload(Node upstream) throws SQLException {
      var conninfo = conninfo(upstream).replace("'", "''");
      execute("ALTER SYSTEM SET primary_conninfo = '%s'".formatted(conninfo));
      execute("SELECT pg_reload_conf()");
    }

    private String conninfo(Node upstream) {
      return "host=127.0.0.1 port=%d user=repl password='repl\\'secret' application_name=%s"
          .formatted(upstream.port(), name);
    }

    public void start() {
      awaitFree(dataDir().resolve("postmaster.pid"));
      awaitFree(home.resolve(".s.PGSQL.%d.lock".formatted(port)));
      assertDone(
          PgCommand.of(
                  OS_USER,
                  List.of(
                      BIN.resolve("pg_ctl").toString(),
                      "--pgdata=" + dataDir(),
                      "--log=" + log(),
                      "--wait",
                      "start"))
              .runToSuccess(PATIENCE));
    }

    /**
     * Waits until the PID in the lock file is free: a killed server keeps it until init has reaped
     * it.
     */
    private static void awaitFree(Path lockFile) {
      if (Files.notExists(lockFile)) {
        return;
      }
      try {
        var pid = Files.readAllLines(lockFile).getFirst().strip();
        eventually(() ->
            ProcessId.of(Integer.parseInt(pid)).isPresent()
                || Files.notExists(Path.of("/proc", pid)));
      } catch (Exception e) {
        throw new IllegalStateException("cannot read " + lockFile, e);
      }
    }

    public void stop() {
      assertDone(
          PgCommand.of(
                  OS_USER,
                  List.of(
                      BIN.resolve("pg_ctl").toString(),
                      "--pgdata=" + dataDir(),
                      "--mode=fast",
                      "--wait",
                      "stop"))
              .runToSuccess(PATIENCE));
    }

    /**
     * Signals all server processes. While they are suspended, the kernel still accepts connections.
     */
    public void signalAll(int signal) {
      var postmaster = RunningPostmaster.find(dataDir()).orElseThrow().process();
      postmaster.signal(signal);
      ServerProcesses.children(postmaster).forEach(it -> it.signal(signal));
    }

    /** SIGKILL to the postmaster and its children; nothing if it does not run. */
    public void kill() throws IOException {
      var pidFile = dataDir().resolve("postmaster.pid");
      if (Files.notExists(pidFile)) {
        return;
      }
      var pid = Long.parseLong(Files.readAllLines(pidFile).getFirst().strip());
      var postmaster = ProcessHandle.of(pid);
      if (postmaster.isEmpty() || RunningPostmaster.in(dataDir()).isEmpty()) {
        return;
      }
      // Suspend the postmaster first. A child forked after the listing would keep the shared
      // memory.
      ProcessId.of(Math.toIntExact(pid)).ifPresent(it -> it.signal(PosixCalls.SIGSTOP));
      awaitStopped(pid);
      var all = new ArrayList<>(postmaster.get().descendants().toList());
      all.addFirst(postmaster.get());
      var exits =
          all.stream()
              .flatMap(it -> ProcessId.of(Math.toIntExact(it.pid())).stream())
              .map(ProcessExit::watch)
              .toList();
      all.forEach(ProcessHandle::destroyForcibly);
      for (var exit : exits) {
        exit.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
      }
    }

    /**
     * Waits until the postmaster is suspended, and so cannot fork a child that would keep its port.
     */
    private static void awaitStopped(long pid) {
      try {
        eventually(() -> ProcessId.of(Math.toIntExact(pid)).isEmpty() || isStopped(pid));
      } catch (Exception e) {
        throw new IllegalStateException("process " + pid + " does not stop", e);
      }
    }

    public InstanceStatus status() {
      try (var query = new StatusQuery(() -> PgConnection.local(settings()), PATIENCE)) {
        return ((StatusQuery.Answer.Answered) query.ask()).status();
      }
    }

    /** The timeline of a primary. */
    public int timeline() throws SQLException {
      return ((InstanceStatus.Primary) status().role()).timeline();
    }

    public Promote.Result promote(int newest, int wanted) throws SQLException {
      try (var connection = connect()) {
        return new Promote(numbers(), new TreeSet<>()).run(connection, newest, wanted, PATIENCE);
      }
    }
  }
}
