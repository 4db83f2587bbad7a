package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PgBouncers;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.PooledLoad;
import dev.matriarch.multijvm.cluster.VirtualIp;
import java.util.List;
import java.util.Optional;

/** Agents that control a PgBouncer and an address keeper on each host. */
final class MatriarchInstallation implements Installation {
  private final BusyCluster cluster;
  private final PgBouncers poolers;
  private final VirtualIp address;

  MatriarchInstallation(BusyCluster cluster) {
    this.cluster = cluster;
    poolers = PgBouncers.configure(cluster.hosts());
    address = VirtualIp.byKeepers(cluster.hosts(), VirtualIp.IPV4);
    cluster.hosts().startAll();
  }

  @Override
  public void boot(JvmNode host) {
    cluster.powerOn(host);
    address.boot(cluster.hosts().number(host));
  }

  @Override
  public JvmNode awaitReady() {
    var primary = cluster.awaitHealthyPrimary();
    poolers.startAll();
    return primary;
  }

  @Override
  public Place pgbouncer(JvmNode survivor) {
    return poolers.place(survivor);
  }

  @Override
  public Optional<VirtualIp> virtualIp() {
    return Optional.of(address);
  }

  @Override
  public List<Event> plannedEvents() {
    return List.of(
        Event.SWITCHOVER,
        Event.RESTART,
        Event.AGENT_STOP,
        Event.ROLLING_RESTART,
        Event.LONG_TRANSACTION);
  }

  /** The rate leaves CPU time for the cluster, whose hosts share this machine. */
  PooledLoad load() {
    return poolers.load(cluster.hosts().node(1), "-c", "8", "-R", "200");
  }
}
