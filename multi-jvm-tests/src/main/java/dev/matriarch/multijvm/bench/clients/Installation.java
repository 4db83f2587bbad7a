package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Place;
import dev.matriarch.multijvm.cluster.VirtualIp;
import java.util.List;
import java.util.Optional;

/** What one system runs on the three hosts, including its PgBouncers and its virtual IP. */
sealed interface Installation permits MatriarchInstallation, PatroniInstallation {
  /** Starts what is not running on a host after a power failure. */
  void boot(JvmNode host);

  /** Waits until the cluster is healthy and its PgBouncers are ready, and returns the primary. */
  JvmNode awaitReady();

  /** A PgBouncer that keeps running as long as this host does. */
  Place pgbouncer(JvmNode survivor);

  /** Empty if nothing manages one. */
  Optional<VirtualIp> virtualIp();

  List<Event> plannedEvents();
}
