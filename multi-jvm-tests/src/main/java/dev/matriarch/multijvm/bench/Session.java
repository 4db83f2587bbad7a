package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Bench;
import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.bench.result.Machine;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.bench.result.Results;
import dev.matriarch.multijvm.bench.result.Run;
import dev.matriarch.multijvm.bench.result.Scenario;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Network;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.Processors;
import dev.matriarch.multijvm.os.UncheckedFiles;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The runs of one invocation. They share a cluster as long as it stays healthy. */
final class Session implements AutoCloseable {
  private static final Duration NEIGHBOURS = Duration.ofMinutes(10);

  /**
   * For a minute the agents remember a crash of PostgreSQL, and double their timeouts after a
   * failover caused by a timeout. Either would distort the next run of the same kind.
   */
  private static final Duration MEMORY = Duration.ofSeconds(61);

  private final Bench bench;
  private final ClusterSettings settings;
  private final Thread ending = new Thread(() -> ended = true, "end-session");
  private Optional<TestCluster> cluster = Optional.empty();
  private long crashForgotten = System.nanoTime();
  private long silenceForgotten = System.nanoTime();
  private int clusters;
  private volatile boolean ended;

  Session(Bench bench, ClusterSettings settings) {
    this.bench = bench;
    this.settings = settings;
    Runtime.getRuntime().addShutdownHook(ending);
  }

  Run run(Scenario scenario, int number) {
    System.err.printf("%s, run %d: ", scenario.option(), number);
    if (bench.newClusters()) {
      cluster.ifPresent(this::end);
    }
    var crashes = scenario == Scenario.POSTGRES_CRASH;
    if (cluster.isPresent() && (crashes || scenario.failsOverOnSilence())) {
      Await.pauseUntil(crashes ? crashForgotten : silenceForgotten);
    }
    var busy = bench.quiet().flatMap(Session::awaitQuiet);
    var begun = Instant.now();
    var load = Machine.load().getFirst();
    var work = Processors.workMs();
    var outcome = busy.<Outcome>map(Outcome.Failed::new).orElseGet(() -> outcome(scenario));
    var run = new Run(scenario, number, begun, load, work, outcome);
    System.err.println(brief(run.outcome()));
    return run;
  }

  /** Waits until the CPUs are fast enough. Returns the error if that times out. */
  private static Optional<String> awaitQuiet(int workMs) {
    try {
      Await.until(
          "a fixed piece of work in %d ms".formatted(workMs),
          NEIGHBOURS,
          () -> Processors.workMs() <= workMs);
      return Optional.empty();
    } catch (AssertionError e) {
      return Optional.of(Results.firstLine(String.valueOf(e.getMessage())));
    }
  }

  /** A cluster that could not be measured is no longer trusted, and the next run gets a new one. */
  private Outcome outcome(Scenario scenario) {
    try {
      var current = current(scenario);
      if (scenario == Scenario.AGENT_RESTART) {
        return AgentRestart.run(current, bench.mode());
      }
      if (scenario == Scenario.PGBENCH_SOAK) {
        return Soak.run(current, bench);
      }
      if (scenario == Scenario.IDLE) {
        return Idle.run(current, bench.mode());
      }
      var outcome = round(scenario, current);
      if (scenario.isByHand()) {
        end(current);
      }
      return outcome;
    } catch (AssertionError | RuntimeException e) {
      awaitEndIfEnding();
      return new Outcome.Failed(abandon(e));
    }
  }

  private Outcome round(Scenario scenario, TestCluster current) {
    try (var round = new Round(scenario, current, bench)) {
      var outcome = scenario.isByHand() ? round.runByHand() : round.run();
      if (scenario == Scenario.POSTGRES_CRASH) {
        crashForgotten = round.recovered() + MEMORY.toNanos();
      } else if (scenario.failsOverOnSilence() || scenario == Scenario.AGENT_AND_POSTGRES_KILLED) {
        // The old leader learns of the failover only when it returns, and does not know its cause.
        silenceForgotten = System.nanoTime() + MEMORY.toNanos();
      }
      return outcome;
    }
  }

  private TestCluster current(Scenario scenario) {
    if (cluster.isEmpty()) {
      awaitEndIfEnding();
      clusters++;
      cluster =
          Optional.of(
              scenario == Scenario.AGENT_RESTART
                  ? TestCluster.initialized("bench-" + clusters, Network.Family.IPV4)
                  : TestCluster.onVirtualNetwork("bench-" + clusters, bench.nodes(), settings));
    }
    return cluster.get();
  }

  /**
   * Blocks if the JVM is shutting down, so that the cluster's teardown is not reported as a
   * failure.
   */
  private void awaitEndIfEnding() {
    if (ended) {
      Await.pause(Duration.ofMinutes(2));
    }
  }

  private String abandon(Throwable failure) {
    var why = String.valueOf(failure.getMessage());
    cluster.ifPresent(it -> {
      try {
        var file = it.logs().resolve("failure.txt");
        UncheckedFiles.write(file, why + System.lineSeparator() + it.state());
        System.err.printf("see %s; ", file);
      } finally {
        end(it);
      }
    });
    return why;
  }

  /** Closes the cluster; the next run creates a new one. */
  private void end(TestCluster used) {
    used.close();
    cluster = Optional.empty();
  }

  private static String brief(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Measured(var from, var to, var figures, var phases) ->
          "%s to %s, %s %s"
              .formatted(from, to, brief(figures), phases.isEmpty() ? "" : phases)
              .strip();
      case Outcome.NotSupported(var why) -> "not supported: " + why;
      case Outcome.Failed(var why) -> "failed: " + Results.firstLine(why);
    };
  }

  private static String brief(Map<Figure, Double> figures) {
    return figures.entrySet().stream()
        .map(it -> "%s=%d".formatted(it.getKey().key(), Math.round(it.getValue())))
        .collect(Collectors.joining(", "));
  }

  @Override
  public void close() {
    cluster.ifPresent(TestCluster::close);
    if (!ended) {
      Runtime.getRuntime().removeShutdownHook(ending);
    }
  }
}
