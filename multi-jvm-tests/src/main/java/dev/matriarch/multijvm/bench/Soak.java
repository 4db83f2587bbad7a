package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Bench;
import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.cluster.Pgbench;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Runs unthrottled pgbench on the CPUs that the cluster needs itself. A healthy primary must not be
 * replaced because everything is slow.
 */
final class Soak {
  private static final Pattern SPEED = Pattern.compile("(?m)^tps = ([0-9.]+) ");

  /** How much longer than asked pgbench may take before it counts as hanging. */
  private static final Duration GRACE = Duration.ofMinutes(2);

  private Soak() {}

  static Outcome run(TestCluster cluster, Bench bench) {
    var primary = Round.ready(cluster, bench.mode());
    Pgbench.createTables(cluster, primary, bench.scale());
    Round.ready(cluster, bench.mode());
    var timeline = cluster.awaitTimeline(primary);
    try (var workload = new Workload(cluster, primary, Workload.Pace.LIGHT)) {
      workload.awaitRows(cluster, primary);
      var from = System.nanoTime();
      var pgbench =
          Pgbench.start(cluster, primary, "public", "-c8", "-j2", "-T" + bench.soak().toSeconds());
      var status = pgbench.awaitExit(bench.soak().plus(GRACE));
      var until = System.nanoTime();
      var output = UncheckedFiles.read(pgbench.log().path());
      var leader = Round.ready(cluster, bench.mode());
      var failovers = cluster.awaitTimeline(leader) - timeline;
      // A failover also ends pgbench, and is reported as a figure.
      if (status != 0 && failovers == 0) {
        throw new AssertionError("pgbench failed: " + output.strip());
      }
      workload.end();
      var figures = new EnumMap<Figure, Double>(Figure.class);
      SPEED
          .matcher(output)
          .results()
          .forEach(it -> figures.putIfAbsent(Figure.TRANSACTIONS, Double.valueOf(it.group(1))));
      workload.countRows(leader, figures);
      figures.put(
          Figure.COMMIT_STALL, workload.longestGapOfOne(workload.stayingOn(primary), from, until));
      figures.put(Figure.FAIL_OVERS, (double) failovers);
      return new Outcome.Measured(primary.name(), leader.name(), figures, Map.of());
    }
  }
}
