package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.NodeFile;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.Application;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import java.util.stream.Stream;

/** The same applications and the shipped {@code haproxy.cfg}, in front of Patroni. */
final class PatroniRoute implements Route {
  private final BusyCluster cluster;
  private final TestCluster hosts;
  private final Router router;

  private PatroniRoute(BusyCluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    hosts = cluster.hosts();
    cluster.startPatroni(settings);
    DriverLoad.createTables(cluster.awaitHealthyPrimary());
    router = Router.start(hosts);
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
  public DriverLoad startApplications(String suffix) {
    var primary = awaitReady();
    return DriverLoad.start(
        hosts,
        NodeFile.PASSWORD,
        Stream.of(Driver.values())
            .map(it -> Application.writing(it.option() + suffix, it, dsn(primary, it)))
            .toList());
  }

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
  public void killAgent(JvmNode member) {
    cluster.killAgent(member);
  }

  @Override
  public void startAgent(JvmNode member) {
    cluster.startAgent(member);
  }

  @Override
  public void powerOn(JvmNode host) {
    cluster.powerOn(host);
  }

  /** Patroni needs no command for that, so the same host returns. */
  @Override
  public void replace(JvmNode host) {
    powerOn(host);
    router.reload();
  }

  @Override
  public void close() {
    try (cluster) {
      router.close();
    }
  }
}
