package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Comparison;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Processors;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * What a cluster of three costs every day: its bootstrap, idle CPU time and memory, and {@code
 * list}.
 */
final class Footprint {

  private static final int LISTS = 7;
  private static final Pattern PSS = Pattern.compile("(?m)^Pss: +(\\d+) kB");

  private final Comparison results;
  private final Duration window;

  Footprint(Comparison results, boolean small) {
    this.results = results;
    window = Duration.ofSeconds(small ? 1 : 15);
  }

  void measure(Product product, int runs, Map<String, String> set) {
    System.err.printf("footprint, %s: this takes a few minutes%n", product.option());
    var _ = Distribution.program(); // builds the AOT cache before the clock starts
    var settings = Mode.QUORUM.in(ClusterSettings.defaults());
    try (var cluster = new BusyCluster("footprint", product, settings.with(set))) {
      var hosts = cluster.hosts();
      results.add("work_ms", product, Processors.workMs());
      var begun = System.nanoTime();
      switch (product) {
        case MATRIARCH -> hosts.startAll();
        case PATRONI -> cluster.startPatroni(settings);
      }
      hosts.await(
          "two streaming standbys",
          TestCluster.TIMEOUT,
          () ->
              hosts
                  .primary(hosts.nodes())
                  .flatMap(it ->
                      it.tryQuery(
                          "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND"
                              + " replay_lsn IS NOT NULL"))
                  .equals(Optional.of("2")));
      results.add("bootstrap, s", product, secondsSince(begun));
      var primary = cluster.awaitHealthyPrimary();
      measureIdle(product, hosts, runs);
      for (var run = 0; run < LISTS; run++) {
        begun = System.nanoTime();
        cluster.list(primary).require();
        results.add("list, s", product, secondsSince(begun));
      }
    }
  }

  private void measureIdle(Product product, TestCluster hosts, int runs) {
    var members = hosts.nodes().size();
    try (var _ = Router.start(hosts)) {
      if (product == Product.MATRIARCH) {
        // A young JVM is still compiling.
        Await.pause(window.multipliedBy(5));
      }
      for (var run = 0; run < runs; run++) {
        results.add(
            "CPU per member with HAProxy, s a minute",
            product,
            cpuPerMinute(processes(hosts)) / members);
      }
    }
    for (var run = 0; run < runs; run++) {
      results.add(
          "idle CPU per member, s a minute", product, cpuPerMinute(processes(hosts)) / members);
      results.add(
          "idle memory per member (PSS), MiB",
          product,
          processes(hosts).stream().mapToLong(Footprint::kilobytes).sum() / 1024.0 / members);
    }
  }

  private static List<ProcessHandle> processes(TestCluster hosts) {
    return hosts.nodes().stream()
        .flatMapToLong(it -> LongStream.of(hosts.processes(it)))
        .boxed()
        .flatMap(it -> ProcessHandle.of(it).stream())
        .filter(it -> it.info().command().filter(path -> !path.endsWith("/postgres")).isPresent())
        .toList();
  }

  private double cpuPerMinute(List<ProcessHandle> processes) {
    var begun = System.nanoTime();
    var before = cpuMillis(processes);
    Await.pause(window);
    return (cpuMillis(processes) - before) / 1000.0 * 60 / secondsSince(begun);
  }

  private static long cpuMillis(List<ProcessHandle> processes) {
    return processes.stream()
        .flatMap(it -> it.info().totalCpuDuration().stream())
        .mapToLong(Duration::toMillis)
        .sum();
  }

  private static long kilobytes(ProcessHandle process) {
    return process.isAlive()
        ? PSS.matcher(
                UncheckedFiles.read(Path.of("/proc/%d/smaps_rollup".formatted(process.pid()))))
            .results()
            .mapToLong(it -> Long.parseLong(it.group(1)))
            .sum()
        : 0;
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
