package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.DriverLoad;
import dev.matriarch.multijvm.drivers.RoutedCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.time.Instant;

/** Applies the events to the cluster of one system, while all drivers write through HAProxy. */
public final class DriversBench {
  /** For this long after a dead leader has returned, the agents double their timeouts. */
  private static final Duration MEMORY = Duration.ofSeconds(61);

  /** Before an event, for applications that are starting; and after it, for late errors. */
  private static final Duration MARGIN = Duration.ofSeconds(2);

  /** As long as systemd waits. */
  private static final Duration RESTART_DELAY = Duration.ofSeconds(1);

  private final Product product;
  private final Route route;
  private final DriversResults results;
  private long forgotten = System.nanoTime();

  private DriversBench(Product product, Route route, DriversResults results) {
    this.product = product;
    this.route = route;
    this.results = results;
  }

  public static void run(Product product, int runs, DriversResults results) {
    System.err.printf("drivers, %s: creating the cluster%n", product.option());
    switch (product) {
      case MATRIARCH -> {
        try (var cluster = RoutedCluster.start("bench-drivers")) {
          var bench = new DriversBench(product, new MatriarchRoute(cluster), results);
          var cost = RouteCost.prepare(cluster);
          for (var run = 1; run <= runs; run++) {
            // This fills the minute between two dead leaders.
            cost.measure().forEach(results::add);
            bench.measure(run);
          }
        }
      }
      case PATRONI -> {
        try (var route = PatroniRoute.start()) {
          var bench = new DriversBench(product, route, results);
          for (var run = 1; run <= runs; run++) {
            bench.measure(run);
          }
        }
      }
    }
  }

  private void measure(int run) {
    Await.pauseUntil(forgotten);
    try (var load = route.startApplications("-" + run)) {
      // First, because a pool may find the connections that it has lost only during the next pause.
      route.powerOn(measure(Event.DEAD_STANDBY, run, load));
      measure(Event.SWITCHOVER, run, load);
      route.replace(measure(Event.DEAD_LEADER, run, load));
      remember();
      Await.pauseUntil(forgotten);
      route.powerOn(measure(Event.DEAD_LEADER_AFTER_MEMBER_CHANGE, run, load));
    }
    route.awaitReady();
    // With new pools, for the same reason.
    try (var load = route.startApplications("-again-" + run)) {
      measure(Event.AGENT_RESTART, run, load);
    }
    remember();
  }

  private void remember() {
    route.awaitReady();
    if (product == Product.MATRIARCH) {
      forgotten = System.nanoTime() + MEMORY.toNanos();
    }
  }

  /** Returns the member to which the event happened. */
  private JvmNode measure(Event event, int run, DriverLoad load) {
    System.err.printf("drivers, %s: run %d, %s%n", product.option(), run, event.option());
    var hosts = route.hosts();
    var primary = route.awaitReady();
    var subject = event == Event.DEAD_STANDBY ? hosts.others(primary).getFirst() : primary;
    load.awaitProgress();
    Await.pause(MARGIN);
    var from = Instant.now();
    switch (event) {
      case SWITCHOVER -> route.switchOver(subject);
      case AGENT_RESTART -> restartAgent(subject);
      case DEAD_STANDBY, DEAD_LEADER, DEAD_LEADER_AFTER_MEMBER_CHANGE -> hosts.powerOff(subject);
    }
    load.awaitProgress();
    Await.pause(MARGIN);
    load.awaitProgress();
    var experiences = load.since(from);
    var possible = event == Event.AGENT_RESTART ? hosts.nodes() : hosts.others(subject);
    var successor = hosts.awaitPrimary(possible, TestCluster.TIMEOUT);
    results.add(
        new DriversResults.Run(product, event, run, experiences, load.faultyRows(successor)));
    return subject;
  }

  private void restartAgent(JvmNode leader) {
    route.killAgent(leader);
    Await.pause(RESTART_DELAY);
    route.startAgent(leader);
    route.awaitReady();
  }
}
