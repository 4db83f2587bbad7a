package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.DriverLoad;
import dev.matriarch.multijvm.drivers.RoutedCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Applies the events to the cluster of one system, while all drivers write through HAProxy. */
public final class DriversBench {
  /** For this long after a dead leader has returned, the agents double their timeouts. */
  private static final Duration MEMORY = Duration.ofSeconds(61);

  /** Before an event, for applications that are starting; and after a death, for late errors. */
  private static final Duration MARGIN = Duration.ofSeconds(2);

  private final Product product;
  private final PooledRoute route;
  private final DriversResults results;
  private long forgotten = System.nanoTime();

  private DriversBench(Product product, PooledRoute route, DriversResults results) {
    this.product = product;
    this.route = route;
    this.results = results;
  }

  public static void run(Product product, int runs, DriversResults results) {
    System.err.printf("drivers, %s: creating the cluster%n", product.option());
    switch (product) {
      case MATRIARCH -> {
        try (var cluster = RoutedCluster.start("bench-drivers", PooledRoute.PGBOUNCER)) {
          var bench = new DriversBench(product, new MatriarchRoute(cluster), results);
          var cost = RouteCost.prepare(cluster);
          for (var run = 1; run <= runs; run++) {
            // This fills the minute between two dead leaders.
            cost.measure().forEach(results::add);
            bench.measureEachAlone(run);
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
    try (var load = route.startApplications(List.of(Driver.values()), "-" + run)) {
      // First, because a pool may find a dead host's idle connections only during the next pause.
      measure(Event.SWITCHOVER, run, load);
      measure(Event.DEAD_STANDBY, run, load);
      Await.pauseUntil(forgotten);
      measure(Event.DEAD_LEADER, run, load);
    }
    route.awaitReady();
    if (product == Product.MATRIARCH) {
      forgotten = System.nanoTime() + MEMORY.toNanos();
    }
  }

  private void measureEachAlone(int run) {
    for (var driver : Driver.values()) {
      try (var load = route.startApplications(List.of(driver), "-alone-" + run)) {
        measure(Event.SWITCHOVER_ALONE, run, load);
      }
    }
  }

  private void measure(Event event, int run, DriverLoad load) {
    System.err.printf("drivers, %s: run %d, %s%n", product.option(), run, event.option());
    var hosts = route.hosts();
    var primary = route.awaitReady();
    var subject = event == Event.DEAD_STANDBY ? hosts.others(primary).getFirst() : primary;
    load.awaitProgress();
    Await.pause(MARGIN);
    var from = Instant.now();
    switch (event) {
      case SWITCHOVER, SWITCHOVER_ALONE -> route.switchOver(subject);
      case DEAD_LEADER, DEAD_STANDBY -> hosts.powerOff(subject);
    }
    load.awaitProgress();
    if (!event.isPlanned()) {
      Await.pause(MARGIN);
      load.awaitProgress();
    }
    var experiences = load.since(from);
    var successor = hosts.awaitPrimary(hosts.others(subject), TestCluster.TIMEOUT);
    results.add(
        new DriversResults.Run(product, event, run, experiences, load.faultyRows(successor)));
    if (!event.isPlanned()) {
      route.powerOn(subject);
    }
  }
}
