package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.DriverLoad;

/** A cluster of three, and HAProxy on the clients' host, whose port 5000 routes to the primary. */
sealed interface Route extends AutoCloseable permits MatriarchRoute, PatroniRoute {
  TestCluster hosts();

  /** Waits until all members are healthy and HAProxy knows it, and returns the primary. */
  JvmNode awaitReady();

  /** Starts one writing application for each driver. The suffix makes their names unique. */
  DriverLoad startApplications(String suffix);

  void switchOver(JvmNode leader);

  void killAgent(JvmNode member);

  void startAgent(JvmNode member);

  void powerOn(JvmNode host);

  /** Gives the cluster its third member back, and reloads HAProxy as after any member change. */
  void replace(JvmNode host);

  @Override
  void close();
}
