package dev.matriarch.multijvm.bench.footprint;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Comparison;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Initialized;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Processors;
import java.util.Optional;

/** Takes one system's cluster from its bootstrap to a large site, and measures it at both sizes. */
public final class Footprint {
  private static final String STREAMING =
      "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn IS NOT"
          + " NULL";

  private Footprint() {}

  /** A trial has short windows and a tenth of the large site. */
  public static void measure(Product product, int runs, boolean isTrial, Comparison results) {
    System.err.printf("footprint, %s: this takes a quarter of an hour%n", product.option());
    var _ = Distribution.program(); // builds the AOT cache before the clock starts
    try (var cluster = new BusyCluster("footprint", product, ClusterSettings.defaults())) {
      results.add("work_ms", product, Processors.workMs());
      var small = new Site("small", product, cluster, results);
      bootstrap(small);
      measure(small, runs, isTrial);
      var large = new Site("large", product, cluster, results);
      new Growth(large, isTrial ? 1 : 10).grow();
      measure(large, runs, isTrial);
    }
  }

  private static void bootstrap(Site site) {
    var hosts = site.hosts();
    Runnable start =
        switch (site.product()) {
          case MATRIARCH -> {
            Initialized.setUpWithBackups(hosts);
            yield hosts::startAll;
          }
          case PATRONI -> () -> site.cluster().startPatroni(ClusterSettings.defaults());
        };
    site.time(
        "bootstrap",
        () -> {
          start.run();
          hosts.await(
              "two streaming standbys",
              TestCluster.TIMEOUT,
              () ->
                  hosts
                      .primary(hosts.nodes())
                      .flatMap(it -> it.tryQuery(STREAMING))
                      .equals(Optional.of("2")));
        });
  }

  private static void measure(Site site, int runs, boolean isTrial) {
    new IdleCost(site, isTrial).measure(runs);
    new Requests(site).measure();
    new Outages(site).measure(runs);
  }
}
