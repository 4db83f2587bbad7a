package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.cluster.VirtualIp;
import dev.matriarch.multijvm.os.Launch;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Patroni and etcd on each host, vip-manager if it is available, and PgBouncer before HAProxy. */
final class PatroniInstallation implements Installation {
  private static final int PGBOUNCER_PORT = 6432;

  private final BusyCluster cluster;
  private final TestCluster hosts;
  private final Optional<VirtualIp> address;

  PatroniInstallation(BusyCluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    hosts = cluster.hosts();
    cluster.startPatroni(settings);
    address = vipManager(hosts);
    cluster.awaitHealthyPrimary();
    address.ifPresent(it -> hosts.nodes().forEach(host -> it.boot(hosts.number(host))));
    startPgBouncer();
  }

  private static Optional<VirtualIp> vipManager(TestCluster hosts) {
    try {
      return Optional.of(
          VirtualIp.byVipManager(
              hosts.network(), hosts.folder(), hosts.logs(), Duration.ofMillis(100)));
    } catch (IllegalStateException unavailable) {
      System.err.println("clients, patroni: skipping the virtual IP: " + unavailable.getMessage());
      return Optional.empty();
    }
  }

  /** With the pool settings of Matriarch's PgBouncers. */
  private void startPgBouncer() {
    var file = hosts.folder().resolve("pgbouncer.ini");
    UncheckedFiles.write(
        file,
        """
        [databases]
        * = host=127.0.0.1 port=5000 user=postgres
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = %d
        unix_socket_dir =
        auth_type = any
        pool_mode = transaction
        default_pool_size = 8
        server_login_retry = 0.1
        ignore_startup_parameters = extra_float_digits
        """
            .formatted(PGBOUNCER_PORT));
    new Launch(List.of("pgbouncer", "--user=postgres", file.toString()))
        .inside(clients())
        .asService()
        .start(hosts.logs().resolve("pgbouncer.log"));
  }

  private Optional<String> clients() {
    return Optional.of(hosts.network().clients());
  }

  @Override
  public void boot(JvmNode host) {
    cluster.powerOn(host);
    address.ifPresent(it -> it.boot(hosts.number(host)));
  }

  @Override
  public JvmNode awaitReady() {
    return cluster.awaitHealthyPrimary();
  }

  @Override
  public Place pgbouncer(JvmNode survivor) {
    return new Place("127.0.0.1", 0, 0, PGBOUNCER_PORT, clients());
  }

  @Override
  public Optional<VirtualIp> virtualIp() {
    return address;
  }

  @Override
  public List<Event> plannedEvents() {
    return List.of(Event.SWITCHOVER);
  }
}
