package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import dev.matriarch.multijvm.drivers.RoutedCluster;
import java.util.List;

/** The recommended route, with the files of {@code init} and the strings of {@code dsn}. */
record MatriarchRoute(RoutedCluster cluster) implements PooledRoute {
  @Override
  public TestCluster hosts() {
    return cluster.hosts();
  }

  @Override
  public JvmNode awaitReady() {
    return cluster.awaitReady();
  }

  @Override
  public DriverLoad startApplications(List<Driver> drivers, String suffix) {
    return cluster.run(
        drivers.stream()
            .map(it -> cluster.writing(it.option() + suffix, it, "--route=pooled"))
            .toList());
  }

  @Override
  public void switchOver(JvmNode leader) {
    leader.operate("switchover", "--force");
  }

  @Override
  public void powerOn(JvmNode host) {
    cluster.powerOn(host);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
