package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import dev.matriarch.multijvm.drivers.RoutedCluster;
import java.util.stream.Stream;

/** The default route, with the files of {@code init} and the strings of {@code dsn}. */
record MatriarchRoute(RoutedCluster cluster) implements Route {
  @Override
  public TestCluster hosts() {
    return cluster.hosts();
  }

  @Override
  public JvmNode awaitReady() {
    return cluster.awaitReady();
  }

  @Override
  public DriverLoad startApplications(String suffix) {
    return cluster.run(
        Stream.of(Driver.values())
            .map(it -> cluster.writing(it.option() + suffix, it, "--route=direct"))
            .toList());
  }

  @Override
  public void switchOver(JvmNode leader) {
    leader.operate("switchover", "--force");
  }

  @Override
  public void killAgent(JvmNode member) {
    member.killAgent();
  }

  @Override
  public void startAgent(JvmNode member) {
    member.start();
  }

  @Override
  public void powerOn(JvmNode host) {
    cluster.powerOn(host);
  }

  @Override
  public void replace(JvmNode host) {
    cluster.replace(host);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
