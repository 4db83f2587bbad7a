package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Markdown;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Processors;
import dev.matriarch.multijvm.os.UncheckedFiles;
import dev.matriarch.multijvm.report.Summary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * What a cluster of three costs every day: its bootstrap, idle CPU time and memory, and {@code
 * list}.
 */
final class Footprint {
  /** A young JVM is still compiling. */
  private static final Duration SETTLING = Duration.ofSeconds(60);

  private static final Duration MEASURED = Duration.ofSeconds(30);
  private static final int LISTS = 7;
  private static final Pattern PSS = Pattern.compile("(?m)^Pss: +(\\d+) kB");

  private final Map<String, Map<Product, List<Double>>> figures = new LinkedHashMap<>();
  private final JsonLines lines;

  Footprint(JsonLines lines) {
    this.lines = lines;
  }

  void measure(Product product, Map<String, String> set) {
    System.err.printf("footprint, %s: this takes two minutes%n", product.option());
    var _ = Distribution.program(); // builds the AOT cache before the clock starts
    var settings = Mode.QUORUM.in(ClusterSettings.defaults());
    try (var cluster = new BusyCluster("footprint", product, settings.with(set))) {
      var hosts = cluster.hosts();
      add("work_ms", product, Processors.workMs());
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
      add("bootstrap, s", product, secondsSince(begun));
      var primary = cluster.awaitHealthyPrimary();
      measureIdle(product, hosts);
      for (var run = 0; run < LISTS; run++) {
        begun = System.nanoTime();
        cluster.list(primary).require();
        add("list, s", product, secondsSince(begun));
      }
    }
  }

  private void measureIdle(Product product, TestCluster hosts) {
    Await.pause(SETTLING);
    var processes =
        hosts.nodes().stream()
            .flatMapToLong(it -> LongStream.of(hosts.processes(it)))
            .boxed()
            .flatMap(it -> ProcessHandle.of(it).stream())
            .filter(
                it -> it.info().command().filter(path -> !path.endsWith("/postgres")).isPresent())
            .toList();
    var members = hosts.nodes().size();
    add("idle CPU per member, s a minute", product, cpuPerMinute(processes) / members);
    add(
        "idle memory per member (PSS), MiB",
        product,
        processes.stream().mapToLong(Footprint::kilobytes).sum() / 1024.0 / members);
    try (var _ = Router.start(hosts)) {
      add("CPU per member with HAProxy, s a minute", product, cpuPerMinute(processes) / members);
    }
  }

  private static double cpuPerMinute(List<ProcessHandle> processes) {
    var begun = System.nanoTime();
    var before = cpuMillis(processes);
    Await.pause(MEASURED);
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

  private void add(String figure, Product product, double value) {
    lines.print(
        Map.of("kind", "footprint", "system", product.option(), "figure", figure, "value", value));
    figures
        .computeIfAbsent(figure, _ -> new EnumMap<>(Product.class))
        .computeIfAbsent(product, _ -> new ArrayList<>())
        .add(value);
  }

  String table() {
    return Markdown.table(
        List.of("median", "Matriarch", "Patroni with etcd"),
        figures.entrySet().stream()
            .map(it ->
                List.of(
                    it.getKey(),
                    median(it.getValue(), Product.MATRIARCH),
                    median(it.getValue(), Product.PATRONI)))
            .toList());
  }

  private static String median(Map<Product, List<Double>> values, Product product) {
    return Summary.of(values.getOrDefault(product, List.of()), Comparator.naturalOrder())
        .map(it -> String.format(Locale.ROOT, "%.2f", it.median()))
        .orElse("");
  }
}
