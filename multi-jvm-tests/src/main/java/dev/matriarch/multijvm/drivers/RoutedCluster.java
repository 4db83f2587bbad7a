package dev.matriarch.multijvm.drivers;

import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.LogFile;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Three members from {@code init}, and HAProxy on the clients' host with the file of the client
 * folder.
 */
public final class RoutedCluster implements AutoCloseable {
  public static final String ROLE = "shop";
  public static final String PASSWORD = "counter";

  static final int POOLED_PORT = 5002;
  static final int READ_PORT = 5003;

  private static final int DIRECT_PORT = 5000;
  private static final String DATABASE = "postgres";

  private final TestCluster hosts;
  private final Optional<PgBouncers> poolers;
  private final Router router;
  private final Map<List<String>, String> printed = new ConcurrentHashMap<>();
  private final Optional<VirtualIp> address;

  private RoutedCluster(TestCluster hosts, Optional<String> pgbouncer, boolean withVirtualIp) {
    this.hosts = hosts;
    UncheckedFiles.list(hosts.logs()).forEach(UncheckedFiles::delete);
    var options = new ArrayList<String>();
    pgbouncer.ifPresent(_ -> options.add("--pool=" + DATABASE));
    if (withVirtualIp) {
      options.add("--virtual-ip=" + VirtualIp.IPV4);
    }
    Initialized.setUp(hosts, options.toArray(String[]::new));
    address = withVirtualIp ? Optional.of(startKeepers(hosts)) : Optional.empty();
    poolers = pgbouncer.map(it -> PgBouncers.ofInit(hosts, "" + Unpacked.path("pgbouncer", it)));
    hosts.startAll();
    var leader = hosts.awaitHealthy();
    leader.execute("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(ROLE, PASSWORD));
    DriverLoad.createTables(leader);
    poolers.ifPresent(PgBouncers::startAll);
    UncheckedFiles.write(authority(), clientFile("ca.crt"));
    router = Router.start(hosts, clientFile("haproxy.cfg"));
    awaitReady();
  }

  /** Runs {@code init} without options, and creates a role and the tables for the applications. */
  public static RoutedCluster start(String name) {
    return start(name, Optional.empty(), false);
  }

  private static RoutedCluster start(
      String name, Optional<String> pgbouncer, boolean withVirtualIp) {
    var hosts = TestCluster.asShipped(name, Network.Family.IPV4);
    try {
      return new RoutedCluster(hosts, pgbouncer, withVirtualIp);
    } catch (RuntimeException | AssertionError e) {
      hosts.close();
      throw e;
    }
  }

  /**
   * As {@link #start(String)}, with {@code --pool} for the applications' database.
   *
   * @param pgbouncer a version that {@code pgbouncer.sh} knows
   */
  static RoutedCluster startPooled(String name, String pgbouncer) {
    return start(name, Optional.of(pgbouncer), false);
  }

  /** As {@link #startPooled}, with {@code --virtual-ip}. */
  static RoutedCluster startPooledWithVirtualIp(String name, String pgbouncer) {
    return start(name, Optional.of(pgbouncer), true);
  }

  private static VirtualIp startKeepers(TestCluster hosts) {
    var keepers =
        VirtualIp.byKeepers(hosts.network(), hosts.folder(), hosts.logs(), VirtualIp.IPV4);
    for (var node : hosts.nodes()) {
      VirtualIp.usePipes(hosts, node);
      keepers.boot(hosts.number(node));
    }
    return keepers;
  }

  private String clientFile(String name) {
    return UncheckedFiles.read(Initialized.directory(hosts).resolve("client").resolve(name));
  }

  /** The applications' copy of the CA certificate, which every user can read. */
  private Path authority() {
    return hosts.folder().resolve("ca.crt");
  }

  public TestCluster hosts() {
    return hosts;
  }

  PgBouncers poolers() {
    return poolers.orElseThrow();
  }

  public Router router() {
    return router;
  }

  /** Waits until all members serve on every route, and returns the leader. */
  public JvmNode awaitReady() {
    var leader = hosts.awaitHealthy();
    hosts.awaitQuorum(leader, 2);
    poolers.ifPresent(PgBouncers::startAll);
    hosts.await(
        "HAProxy to route to all members",
        TestCluster.TIMEOUT,
        () ->
            routes(DIRECT_PORT, List.of(leader))
                && (poolers.isEmpty() || routes(POOLED_PORT, hosts.nodes()))
                && routes(READ_PORT, hosts.others(leader)));
    return leader;
  }

  /** Whether HAProxy sends the new connections of this port to exactly these members. */
  boolean routes(int port, List<JvmNode> members) {
    return router
        .serving(port)
        .equals(members.stream().map(JvmNode::name).collect(Collectors.toSet()));
  }

  /** An application that writes, with the string that {@code dsn} prints for these options. */
  public Application writing(String name, Driver driver, String... options) {
    return Application.writing(name, driver, dsn(driver.form(), options));
  }

  public Application reading(String name, Driver driver, String... options) {
    return Application.reading(name, driver, dsn(driver.form(), options));
  }

  /** The standard output of {@code dsn}, which runs once for the same options. Thread-safe. */
  public String dsn(String form, String... options) {
    return dsnOf(DATABASE, form, options);
  }

  String dsnOf(String database, String form, String... options) {
    var words = new ArrayList<>(List.of(options));
    words.addAll(
        List.of(
            "--for=" + form,
            "--dbname=" + database,
            "--user=" + ROLE,
            "--sslrootcert=" + authority()));
    var text = Optional.ofNullable(printed.get(words)).orElseGet(() -> print(form, words));
    printed.put(words, text);
    return text;
  }

  private String print(String form, List<String> options) {
    var hints = hosts.logs().resolve("dsn-%s.log".formatted(form));
    var command = hosts.node(1).terminal("dsn", options.toArray(String[]::new));
    try {
      return command.asService().errorsTo(hints).require().strip();
    } catch (IllegalStateException e) {
      throw new IllegalStateException(e.getMessage() + new LogFile(hints).tail(20), e);
    }
  }

  public DriverLoad run(List<Application> applications) {
    return DriverLoad.start(hosts, PASSWORD, applications);
  }

  /** Boots a host that is off. */
  public void powerOn(JvmNode node) {
    hosts.network().renew(hosts.number(node));
    address.ifPresent(it -> it.boot(hosts.number(node)));
    poolers.ifPresent(it -> it.start(node));
    node.start();
  }

  /** Replaces a host that is off with one at another address, and reloads HAProxy for it. */
  public void replace(JvmNode node) {
    var leader = hosts.awaitPrimary(hosts.others(node), TestCluster.TIMEOUT);
    hosts.move(node);
    var directory = "--dir=" + Initialized.directory(hosts);
    leader.operate("member", "replace", node.name(), node.place().host(), directory, "--force");
    Initialized.join(hosts, node, leader);
    node.start();
    UncheckedFiles.write(hosts.folder().resolve("haproxy.cfg"), clientFile("haproxy.cfg"));
    router.reload();
  }

  @Override
  public void close() {
    try (hosts) {
      router.close();
    }
  }
}
