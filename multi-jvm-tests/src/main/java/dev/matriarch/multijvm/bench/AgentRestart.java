package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/** Kills the leader's agent, and measures from its next start until {@code /primary} succeeds. */
final class AgentRestart {
  /** An agent that has just started is still compiling. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  /** As long as systemd waits. */
  private static final Duration DOWN = Duration.ofSeconds(1);

  private AgentRestart() {}

  static Outcome run(TestCluster cluster, Mode mode) {
    var primary = Round.ready(cluster, mode);
    var timeline = cluster.awaitTimeline(primary);
    try (var workload = new Workload(cluster, primary, Workload.Pace.LIGHT)) {
      workload.awaitRows(cluster, primary);
      Await.pause(SETTLING);
      primary.killAgent();
      Await.pause(DOWN);
      primary.start();
      var back =
          cluster.await(
              "the agent of " + primary, TestCluster.TIMEOUT, () -> primary.rest().isPrimary());
      var leader = Round.ready(cluster, mode);
      workload.end();
      var figures = new EnumMap<Figure, Double>(Figure.class);
      figures.put(Figure.AGENT_BACK, (double) back.toMillis());
      figures.put(Figure.FAIL_OVERS, (double) (cluster.awaitTimeline(leader) - timeline));
      workload.countRows(leader, figures);
      return new Outcome.Measured(primary.name(), leader.name(), figures, Map.of());
    }
  }
}
