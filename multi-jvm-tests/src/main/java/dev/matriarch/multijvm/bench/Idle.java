package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.Router;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.LongStream;

/** The CPU time of agents and guardians while only HAProxy's health checks reach them. */
final class Idle {
  /** A young JVM is still compiling. */
  private static final Duration SETTLING = Duration.ofSeconds(30);

  private static final Duration MEASURED = Duration.ofSeconds(30);

  private Idle() {}

  static Outcome run(TestCluster cluster, Mode mode) {
    var primary = Round.ready(cluster, mode);
    var figures = new EnumMap<Figure, Double>(Figure.class);
    try (var _ = Router.start(cluster)) {
      Await.pause(SETTLING);
      var begun = System.nanoTime();
      var before = cluster.nodes().stream().mapToLong(Idle::cpuMillis).toArray();
      Await.pause(MEASURED);
      var minutes = (System.nanoTime() - begun) / 60e9;
      for (var node : cluster.nodes()) {
        var used = cpuMillis(node) - before[cluster.number(node) - 1];
        var figure = node.equals(primary) ? Figure.PRIMARY_CPU : Figure.STANDBY_CPU;
        figures.merge(figure, used / minutes, Math::max);
      }
    }
    return new Outcome.Measured(primary.name(), cluster.awaitPrimary().name(), figures, Map.of());
  }

  private static long cpuMillis(JvmNode node) {
    return LongStream.of(node.agentPid().orElseThrow(), node.guarded().orElseThrow().guardian())
        .mapToObj(pid -> ProcessHandle.of(pid).flatMap(it -> it.info().totalCpuDuration()))
        .mapToLong(it -> it.orElseThrow().toMillis())
        .sum();
  }
}
