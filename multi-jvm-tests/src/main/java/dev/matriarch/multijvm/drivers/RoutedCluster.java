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
 * The recommended setup: three members from {@code init --secure --pgbouncer}, and HAProxy on the
 * clients' host with the file of the client folder.
 */
public final class RoutedCluster implements AutoCloseable {
  public static final String ROLE = "shop";
  public static final String PASSWORD = "counter";

  static final int POOLED_PORT = 5002;
  static final int READ_PORT = 5003;

  private static final int DIRECT_PORT = 5000;

  private final TestCluster hosts;
  private final PgBouncers poolers;
  private final Router router;
  private final Map<List<String>, String> printed = new ConcurrentHashMap<>();
  private final Optional<VirtualIp> address;

  private RoutedCluster(TestCluster hosts, String pgbouncer, boolean withVirtualIp) {
    this.hosts = hosts;
    UncheckedFiles.list(hosts.logs()).forEach(UncheckedFiles::delete);
    if (withVirtualIp) {
      Initialized.setUp(hosts, "--secure", "--pgbouncer", "--virtual-ip", VirtualIp.IPV4);
      address = Optional.of(startKeepers(hosts));
    } else {
      Initialized.setUp(hosts, "--secure", "--pgbouncer");
      address = Optional.empty();
    }
    poolers = PgBouncers.ofInit(hosts, Unpacked.path("pgbouncer", pgbouncer).toString());
    hosts.startAll();
    var leader = hosts.awaitHealthy();
    leader.execute("CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(ROLE, PASSWORD));
    DriverLoad.createTables(leader);
    poolers.startAll();
    router = Router.start(hosts, UncheckedFiles.read(clientFile("haproxy.cfg")));
    awaitReady();
  }

  /**
   * Starts the cluster, and creates a role and the tables for the applications.
   *
   * @param pgbouncer a version that {@code pgbouncer.sh} knows
   */
  public static RoutedCluster start(String name, String pgbouncer) {
    return start(name, pgbouncer, false);
  }

  private static RoutedCluster start(String name, String pgbouncer, boolean withVirtualIp) {
    var hosts = TestCluster.asShipped(name, Network.Family.IPV4);
    try {
      return new RoutedCluster(hosts, pgbouncer, withVirtualIp);
    } catch (RuntimeException | AssertionError e) {
      hosts.close();
      throw e;
    }
  }

  /** As {@link #start(String, String)}, with {@code --virtual-ip}. */
  public static RoutedCluster startWithVirtualIp(String name, String pgbouncer) {
    return start(name, pgbouncer, true);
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

  private Path clientFile(String name) {
    return Initialized.directory(hosts).resolve("client").resolve(name);
  }

  public TestCluster hosts() {
    return hosts;
  }

  PgBouncers poolers() {
    return poolers;
  }

  public Router router() {
    return router;
  }

  /** The PgBouncers otherwise keep their idle server connections for ten minutes. */
  public void emptyPools() {
    hosts.nodes().forEach(it -> poolers.console(it, "RECONNECT"));
  }

  /** Waits until all members serve on every route, and returns the leader. */
  public JvmNode awaitReady() {
    var leader = hosts.awaitHealthy();
    hosts.awaitQuorum(leader, 2);
    poolers.startAll();
    hosts.await(
        "HAProxy to route to all members",
        TestCluster.TIMEOUT,
        () ->
            routes(DIRECT_PORT, List.of(leader))
                && routes(POOLED_PORT, hosts.nodes())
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
    var words = new ArrayList<>(List.of(options));
    words.addAll(
        List.of(
            "--for=" + form,
            "--dbname=postgres",
            "--user=" + ROLE,
            "--sslrootcert=" + clientFile("ca.crt")));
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
    poolers.start(node);
    node.start();
  }

  @Override
  public void close() {
    try (hosts) {
      router.close();
    }
  }
}
