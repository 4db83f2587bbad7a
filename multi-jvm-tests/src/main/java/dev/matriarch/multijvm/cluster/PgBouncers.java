package dev.matriarch.multijvm.cluster;

import dev.matriarch.multijvm.os.ChildProcess;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.testkit.FreePorts;
import dev.matriarch.testkit.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A real PgBouncer on each database host, controlled by the agents. They end with the cluster. */
public final class PgBouncers {
  private final TestCluster cluster;
  private final String program;
  private final Map<JvmNode, Integer> ports = new HashMap<>();
  private final Map<JvmNode, ChildProcess> processes = new HashMap<>();

  private PgBouncers(TestCluster cluster, String program) {
    this.cluster = cluster;
    this.program = program;
  }

  /** With the installed PgBouncer. Call it before the agents start. */
  public static PgBouncers configure(TestCluster cluster) {
    return configure(cluster, "pgbouncer");
  }

  /** Logins use SCRAM, both from clients and to PostgreSQL. */
  public static PgBouncers configure(TestCluster cluster, String program) {
    var poolers = new PgBouncers(cluster, program);
    for (var node : cluster.dataNodes()) {
      var port = node.place().namespace().isPresent() ? 6432 : FreePorts.next();
      poolers.ports.put(node, port);
      var key = "\npgbouncer:\n  socket: %s/.s.PGSQL.%d".formatted(node.folder(), port);
      node.edit("\ncluster:\n", key + "\ncluster:\n");
      node.edit("\n  dcs:\n", "\n  dcs:\n    pgbouncer: {databases: {'*': ''}}\n");
      UncheckedFiles.write(
          node.folder().resolve("users"), "\"postgres\" \"%s\"\n".formatted(NodeFile.PASSWORD));
      poolers.write(node, "");
    }
    return poolers;
  }

  /** With the files of {@code init --pool}. Call it before the agents start. */
  public static PgBouncers ofInit(TestCluster cluster, String program) {
    var poolers = new PgBouncers(cluster, program);
    for (var node : cluster.dataNodes()) {
      // The hosts share one file system, so each overrides the cluster's socket.
      node.edit(
          "\ncluster:\n",
          "\npgbouncer:\n  socket: %s/.s.PGSQL.6432\ncluster:\n".formatted(node.folder()));
      poolers.install(node);
    }
    return poolers;
  }

  /** Writes the files of {@code init --pool}. */
  public void install(JvmNode node) {
    ports.put(node, 6432);
    UncheckedFiles.write(
        node.folder().resolve("userlist.txt"),
        UncheckedFiles.read(Initialized.directory(cluster).resolve("node1/userlist.txt")));
    UncheckedFiles.write(
        node.folder().resolve("pooler.ini"),
        UncheckedFiles.read(Initialized.directory(cluster).resolve("node1/pgbouncer.ini"))
            .replaceAll("(?m)^(logfile|pidfile) .*", "")
            .replace("/etc/matriarch", node.folder().resolve("etc").toString())
            .replaceAll("/var/run/postgresql|/etc/pgbouncer", node.folder().toString())
            .replace("/var/lib/matriarch", node.stateDir().toString()));
  }

  private void write(JvmNode node, String more) {
    UncheckedFiles.write(
        node.folder().resolve("pooler.ini"),
        """
        [pgbouncer]
        listen_addr = %1$s
        listen_port = %2$d
        unix_socket_dir = %3$s
        auth_type = scram-sha-256
        auth_file = %3$s/users
        pool_mode = transaction
        default_pool_size = 8
        max_client_conn = 400
        server_login_retry = 0.1
        ignore_startup_parameters = extra_float_digits
        %4$s
        %%include %5$s
        """
            .formatted(node.place().host(), ports.get(node), node.folder(), more, included(node)));
  }

  /** Requires TLS on both sides of each PgBouncer. Call it before the agents start. */
  public PgBouncers withTls() {
    var key = cluster.folder().resolve("pooler.key").toString();
    var certificate = cluster.folder().resolve("pooler.crt").toString();
    var request =
        "openssl req -x509 -nodes -subj /CN=trial -newkey ec -pkeyopt ec_paramgen_curve:P-256"
            + " -keyout %s -out %s".formatted(key, certificate);
    OsProcess.require(List.of(request.split(" ", -1)));
    OsProcess.require(List.of("chown", "postgres", key));
    var sockets = "    unix_socket_directories:";
    for (var node : cluster.dataNodes()) {
      node.edit(
          sockets,
          "    ssl: on\n    ssl_key_file: %s\n    ssl_cert_file: %s\n%s"
              .formatted(key, certificate, sockets));
      write(
          node,
          """
          server_tls_sslmode = require
          client_tls_sslmode = require
          client_tls_key_file = %s
          client_tls_cert_file = %s\
          """
              .formatted(key, certificate));
    }
    return this;
  }

  private static Path included(JvmNode node) {
    return node.stateDir().resolve("pgbouncer.ini");
  }

  /** Starts those that are not running, and waits until all route to the primary. */
  public void startAll() {
    cluster.dataNodes().forEach(this::start);
    cluster.await(
        "all PgBouncers to route to the primary",
        TestCluster.TIMEOUT,
        () -> cluster.dataNodes().stream().allMatch(it -> it.rest().get("/pgbouncer").ok()));
  }

  /** Does nothing if it is running. */
  public void start(JvmNode node) {
    if (!processes.containsKey(node) || !processes.get(node).isAlive()) {
      cluster.await(
          "the agent's pgbouncer.ini", TestCluster.TIMEOUT, () -> Files.exists(included(node)));
      processes.put(
          node,
          cluster
              .asPostgres(program, node.folder().resolve("pooler.ini").toString())
              .inside(node.place().namespace())
              .from(node.folder())
              .asService()
              .start(cluster.logs().resolve(node + ".pgbouncer.log")));
    }
  }

  public void kill(JvmNode node) {
    Objects.requireNonNull(processes.get(node)).close();
  }

  /** Returns what ends the shortage. */
  public Runnable denyDescriptors(JvmNode node) {
    var pid = Objects.requireNonNull(processes.get(node)).process().pid();
    return ResourceLimit.FILE_DESCRIPTORS.exhaust(cluster, pid);
  }

  /** The address for clients, with PgBouncer's port in place of PostgreSQL's. */
  public Place place(JvmNode node) {
    return new Place(
        node.place().host(), 0, 0, ports.getOrDefault(node, 0), node.place().namespace());
  }

  /** For JDBC, from the clients' host if there is one. */
  public Target target(JvmNode node) {
    return target(node, "postgres");
  }

  public Target target(JvmNode node, String role) {
    var from = node.place().namespace().map(_ -> cluster.network().clients());
    return () -> new Target.Link(node.name(), place(node).connect(from, "user=" + role));
  }

  /** Runs a command on the console as an operator, and returns its output or error. */
  public String console(JvmNode node, String command) {
    var where = "host=%s port=%d user=pgbouncer".formatted(node.folder(), ports.get(node));
    return cluster.asPostgres(PostgresPrograms.usual().path("psql"), "-XAtc", command, where).run();
  }

  public boolean isPaused(JvmNode node) {
    return console(node, "PAUSE pgbouncer").contains("already suspended/paused");
  }

  /** Starts pgbench through the PgBouncer of a node. */
  public PooledLoad load(JvmNode node, String... options) {
    return loadAs("postgres", node, options);
  }

  public PooledLoad loadAs(String role, JvmNode node, String... options) {
    var from = node.place().namespace().map(_ -> cluster.network().clients());
    return PooledLoad.start(cluster, place(node), from, role, List.of(options));
  }
}
