package dev.matriarch.multijvm.bench.footprint;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Comparison;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;

/** A system's cluster at one size, which begins the names of its figures. */
record Site(String size, Product product, BusyCluster cluster, Comparison results) {
  TestCluster hosts() {
    return cluster.hosts();
  }

  JvmNode primary() {
    return cluster.awaitHealthyPrimary();
  }

  void add(String figure, double value) {
    results.add(size + ": " + figure, product, value);
  }

  void time(String figure, Runnable work) {
    var begun = System.nanoTime();
    work.run();
    add(figure + ", ms", (System.nanoTime() - begun) / 1e6);
  }
}
