package dev.matriarch.multijvm.bench.throughput;

import dev.matriarch.multijvm.bench.busy.BusyCluster;
import dev.matriarch.multijvm.bench.busy.Comparison;
import dev.matriarch.multijvm.bench.busy.ControlGroup;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.LargeTable;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Rest;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Processors;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Replaces the primary of one cluster again and again, while an application reads from it. */
public final class ThroughputBench {
  private static final int VOLUME_READS_PER_SECOND = 3000;
  private static final double RECOVERED = 0.9;
  private static final long BASELINE = 5 * Rates.SECOND;
  private static final long CURVE_STEP = Rates.SECOND / 2;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /**
   * The size of a run.
   *
   * @param warming the least time from the eviction on the standbys to the event
   * @param window how long the CPU time is measured with and without warming; the leader lists its
   *     hot blocks every 20 s
   */
  public record Plan(int hotMegabytes, String sharedBuffers, Duration warming, Duration window) {
    /** Two warmings outlast the doubled timeouts after a failover. */
    public static final Plan FULL =
        new Plan(750, "128MB", Duration.ofSeconds(30), Duration.ofSeconds(20));

    public static final Plan SMALL =
        new Plan(100, "16MB", Duration.ofSeconds(5), Duration.ofSeconds(2));
  }

  private final Plan plan;
  private final Product product;
  private final boolean prewarms;
  private final BusyCluster cluster;
  private final TestCluster hosts;
  private final Comparison results;
  private final LargeTable data;
  private final WriteLog log;
  private final Rates rates = new Rates();
  private final Map<JvmNode, ControlGroup> volumes = new HashMap<>();

  private ThroughputBench(
      Plan plan, Product product, boolean prewarms, BusyCluster cluster, Comparison results) {
    this.plan = plan;
    this.product = product;
    this.prewarms = prewarms;
    this.cluster = cluster;
    this.results = results;
    hosts = cluster.hosts();
    data = new LargeTable(3 * plan.hotMegabytes(), plan.hotMegabytes());
    for (var node : hosts.nodes()) {
      var volume = ControlGroup.withReadRate(node.folder(), VOLUME_READS_PER_SECOND);
      hosts.whenItEnds(() -> {}, volume::close);
      volumes.put(node, volume);
    }
    log = WriteLog.create(cluster.awaitHealthyPrimary().target());
  }

  /**
   * Measures one system.
   *
   * @param set changes to Matriarch's dynamic configuration
   */
  public static void run(
      Plan plan, Product product, int runs, Map<String, String> set, Comparison results) {
    var shared =
        Mode.QUORUM
            .in(ClusterSettings.defaults())
            .with("postgresql.parameters.shared_buffers", plan.sharedBuffers());
    // The rate only shortens the wait before each event.
    var own = shared.with("prewarm", "true").with("prewarm_rate", "64MB").with(set);
    System.err.printf("throughput, %s: creating the cluster and its table%n", product.option());
    try (var cluster = new BusyCluster("throughput", product, own)) {
      switch (product) {
        case MATRIARCH -> cluster.hosts().startAll();
        case PATRONI -> cluster.startPatroni(shared);
      }
      var prewarms = product == Product.MATRIARCH && "true".equals(own.dynamic().get("prewarm"));
      new ThroughputBench(plan, product, prewarms, cluster, results).measure(runs);
    }
  }

  private void measure(int runs) {
    data.create(hosts, cluster.awaitHealthyPrimary());
    // What the load has left in the primary's cache would count as hot.
    LargeTable.evict(cluster.awaitHealthyPrimary());
    try (var application = new Application(hosts, data, log, rates)) {
      awaitWarmPrimary();
      for (var number = 1; number <= runs; number++) {
        measure("switchover", this::switchOver);
        if (prewarms && number == runs) {
          measureCost(application, runs);
        }
        var dead = measure("dead host", cluster.hosts()::powerOff);
        if (number < runs) {
          cluster.powerOn(dead);
        }
      }
    }
  }

  /** Returns the former primary. */
  private JvmNode measure(String event, Consumer<JvmNode> action) {
    var old = prepare();
    results.add("work_ms", product, Processors.workMs());
    Await.pause(Duration.ofNanos(BASELINE));
    var begun = System.nanoTime();
    var usual = rates.median(begun - BASELINE, BASELINE);
    if (usual == 0 || !old.rest().isPrimary()) {
      throw new IllegalStateException("%s stopped serving before the %s".formatted(old, event));
    }
    action.accept(old);
    Supplier<Optional<AcknowledgedRow>> first =
        () -> log.firstSince(begun, it -> !it.node().equals(old.name()));
    hosts.await("a commit on a new primary", TIMEOUT, () -> first.get().isPresent());
    var resumed = first.get().orElseThrow().acknowledged();
    Supplier<OptionalLong> recovered =
        () -> rates.reached(RECOVERED * usual, resumed, System.nanoTime());
    hosts.await("90% of the throughput", TIMEOUT, () -> recovered.get().isPresent());

    var fault = log.acknowledgements().lastOf(old.name()).orElseThrow().acknowledged();
    results.add("reads a second", product, usual);
    results.add(event + ": old primary serves, s", product, Math.max(0, fault - begun) / 1e9);
    results.add(event + ": first commit, s", product, (resumed - fault) / 1e9);
    var lost = log.lostOn(hosts.awaitPrimary(hosts.others(old), TIMEOUT).target()).keys();
    if (product == Product.MATRIARCH && !lost.isEmpty()) {
      throw new AssertionError("the %s lost the rows %s".formatted(event, lost));
    }
    results.add(
        event + ": 90% of throughput, s",
        product,
        (recovered.get().orElseThrow() - fault) / 1e9,
        Map.of("curve", curve(fault, usual)));
    return old;
  }

  /** Returns the primary, once the standbys have lost their caches and had time to refill them. */
  private JvmNode prepare() {
    var primary = awaitHealthyOnVolumes();
    if (prewarms) {
      // A standby that sees repeated evictions stops reading.
      setWarming(primary, false);
      hosts.await("the end of the warming", TIMEOUT, () -> progress(primary).isEmpty());
    }
    hosts.others(primary).forEach(LargeTable::evict);
    var earliest = System.nanoTime() + plan.warming().toNanos();
    if (prewarms) {
      setWarming(primary, true);
      hosts.await(
          "warm standbys", TIMEOUT, () -> progress(primary).equals(List.of("false", "false")));
    } else {
      awaitWarmPrimary();
    }
    if (product == Product.MATRIARCH) {
      Await.pauseUntil(earliest);
    }
    return primary;
  }

  /** For each standby that warms its cache, whether it is still reading. */
  private static List<String> progress(JvmNode primary) {
    return primary
        .rest()
        .json("/cluster")
        .map(it -> it.findValuesAsText("in_progress"))
        .orElse(List.of());
  }

  private JvmNode awaitHealthyOnVolumes() {
    var primary = cluster.awaitHealthyPrimary();
    volumes.forEach((node, volume) -> volume.add(hosts.processes(node)));
    return primary;
  }

  private void awaitWarmPrimary() {
    var since = System.nanoTime();
    hosts.await(
        "two reads for each hot page",
        TIMEOUT,
        () -> rates.count(since, System.nanoTime() - since) > 2L * data.hotPages());
  }

  private void switchOver(JvmNode leader) {
    require(leader.rest().post("/switchover", "{\"leader\": \"%s\"}".formatted(leader), TIMEOUT));
  }

  /** Pairs of the seconds since the fault and the percentage of the usual throughput. */
  private List<List<Double>> curve(long fault, double usual) {
    var last = System.nanoTime() - CURVE_STEP;
    return LongStream.iterate(fault - BASELINE, it -> it < last, it -> it + CURVE_STEP)
        .mapToObj(it ->
            List.of(
                (it - fault + CURVE_STEP / 2.0) / 1e9,
                Math.rint(100 * rates.perSecond(it, CURVE_STEP) / usual)))
        .toList();
  }

  /**
   * A CPU-bound primary loses as much throughput as warming takes of its CPU time. The throughput
   * itself varies by ten times that on a virtual machine.
   */
  private void measureCost(Application application, int runs) {
    var primary = awaitHealthyOnVolumes();
    application.setPaced(false);
    awaitWarmPrimary();
    for (var number = 0; number < runs; number++) {
      var warmsFirst = number % 2 == 0;
      var difference = overhead(primary, warmsFirst) - overhead(primary, !warmsFirst);
      results.add("cost of warming, %", product, 100 * (warmsFirst ? difference : -difference));
    }
    application.setPaced(true);
  }

  private static void setWarming(JvmNode primary, boolean warms) {
    require(primary.rest().patch("/config", "{\"prewarm\": %s}".formatted(warms), TIMEOUT));
  }

  /** The share of the host's CPU time that the readers' sessions do not get. */
  private double overhead(JvmNode primary, boolean warms) {
    // Each window then begins the same time before a listing.
    setWarming(primary, false);
    hosts.await("the end of the warming", TIMEOUT, () -> progress(primary).isEmpty());
    setWarming(primary, warms);
    var readers =
        primary
            .query(
                "SELECT pid FROM pg_stat_activity WHERE query LIKE '%FROM items%' AND pid <>"
                    + " pg_backend_pid()")
            .stream()
            .mapToLong(Long::parseLong)
            .toArray();
    var all = ticks(hosts.processes(primary));
    var reading = ticks(readers);
    Await.pause(plan.window());
    return 1 - (double) (ticks(readers) - reading) / (ticks(hosts.processes(primary)) - all);
  }

  /** Includes children that have exited, such as the session that lists the hot blocks. */
  private static long ticks(long[] pids) {
    var sum = 0L;
    for (var pid : pids) {
      try {
        var stat = Files.readString(Path.of("/proc/%d/stat".formatted(pid)));
        var fields = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
        sum += fields.subList(11, 15).stream().mapToLong(Long::parseLong).sum();
      } catch (IOException exited) {
        // Its parent has the time now.
      }
    }
    return sum;
  }

  private static void require(Rest.Answer answer) {
    if (!answer.ok()) {
      throw new IllegalStateException("the request failed: " + answer);
    }
  }
}
