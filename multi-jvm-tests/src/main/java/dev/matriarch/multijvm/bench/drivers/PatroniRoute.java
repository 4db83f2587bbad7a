package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.Unpacked;
import dev.matriarch.multijvm.drivers.Application;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.util.List;

/**
 * The same programs as they are usually set up with Patroni, which controls no PgBouncer: each
 * PgBouncer serves its own host's server, and HAProxy chooses that of the primary.
 */
final class PatroniRoute implements PooledRoute {
  private final BusyCluster cluster;
  private final TestCluster hosts;
  private final Router router;

  private PatroniRoute(BusyCluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    hosts = cluster.hosts();
    cluster.startPatroni(settings);
    DriverLoad.createTables(cluster.awaitHealthyPrimary());
    hosts.nodes().forEach(this::startPgBouncer);
    router = Router.start(hosts, Router.configuration(hosts).replace(":5432", ":6432"));
  }

  static PatroniRoute start() {
    var settings = ClusterSettings.defaults();
    var cluster = new BusyCluster("drivers", Product.PATRONI, settings);
    try {
      return new PatroniRoute(cluster, settings);
    } catch (RuntimeException | AssertionError e) {
      cluster.close();
      throw e;
    }
  }

  /** With the pool settings of the shipped {@code pgbouncer.ini}. */
  private void startPgBouncer(JvmNode host) {
    var users = host.folder().resolve("userlist.txt");
    var file = host.folder().resolve("pgbouncer.ini");
    UncheckedFiles.write(users, "\"postgres\" \"%s\"\n".formatted(NodeFile.PASSWORD));
    UncheckedFiles.write(
        file,
        """
        [databases]
        * = host=%s port=5432
        [pgbouncer]
        listen_addr = *
        listen_port = 6432
        unix_socket_dir =
        auth_type = scram-sha-256
        auth_file = %s
        pool_mode = transaction
        default_pool_size = 20
        max_client_conn = 800
        server_login_retry = 0.1
        ignore_startup_parameters = extra_float_digits
        """
            .formatted(host.place().host(), users));
    hosts
        .asPostgres(Unpacked.path("pgbouncer", PGBOUNCER).toString(), file.toString())
        .inside(host.place().namespace())
        .from(host.folder())
        .asService()
        .start(hosts.logs().resolve(host + ".pgbouncer.log"));
  }

  @Override
  public TestCluster hosts() {
    return hosts;
  }

  @Override
  public JvmNode awaitReady() {
    var primary = cluster.awaitHealthyPrimary();
    hosts.await("HAProxy to route to the primary", TestCluster.TIMEOUT, router::isSettled);
    return primary;
  }

  @Override
  public DriverLoad startApplications(List<Driver> drivers, String suffix) {
    var primary = awaitReady();
    return DriverLoad.start(
        hosts,
        NodeFile.PASSWORD,
        drivers.stream()
            .map(it -> Application.writing(it.option() + suffix, it, dsn(primary, it)))
            .toList());
  }

  /** The port that follows the primary is the one that {@code dsn} calls direct. */
  private String dsn(JvmNode node, Driver driver) {
    return node.terminal(
            "dsn",
            "--for=" + driver.form(),
            "--route=direct",
            "--dbname=postgres",
            "--user=postgres")
        .errorsTo(hosts.logs().resolve("dsn.log"))
        .require()
        .strip();
  }

  @Override
  public void switchOver(JvmNode leader) {
    var request = "{\"leader\": \"%s\"}".formatted(leader.name());
    var answer = leader.rest().post("/switchover", request, TestCluster.TIMEOUT);
    if (!answer.ok()) {
      throw new IllegalStateException(
          "the switchover from %s failed: %s".formatted(leader, answer));
    }
  }

  @Override
  public void powerOn(JvmNode host) {
    cluster.powerOn(host);
    startPgBouncer(host);
  }

  @Override
  public void close() {
    try (cluster) {
      router.close();
    }
  }
}
