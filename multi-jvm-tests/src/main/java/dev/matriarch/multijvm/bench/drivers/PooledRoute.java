package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import java.util.List;

/** A cluster of three with a PgBouncer on each member, and HAProxy on the clients' host. */
sealed interface PooledRoute extends AutoCloseable permits MatriarchRoute, PatroniRoute {
  /** The version of PgBouncer for both systems, as {@code pgbouncer.sh} names it. */
  String PGBOUNCER = "newest";

  TestCluster hosts();

  /** Waits until all members are healthy and HAProxy knows it, and returns the primary. */
  JvmNode awaitReady();

  /** Starts one writing application for each driver. The suffix makes their names unique. */
  DriverLoad startApplications(List<Driver> drivers, String suffix);

  void switchOver(JvmNode leader);

  void powerOn(JvmNode host);

  @Override
  void close();
}
