package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.check.Checks;
import dev.matriarch.multijvm.check.Verdict;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.history.FinalState;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.report.Episode;
import dev.matriarch.multijvm.report.RoundReport;
import dev.matriarch.multijvm.workload.Workloads;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A series of rounds with one history, which is checked at the end. A long run has several epochs,
 * to keep each history short enough to check and to read.
 */
final class Epoch {
  private final Settings settings;
  private final TestCluster cluster;
  private final Injector injector;
  private final Consumer<String> say;
  private final History history = new History();
  private final List<RoundReport> rounds = new ArrayList<>();
  private final List<FinalState> ends = new ArrayList<>();
  private final long begun = System.nanoTime();

  Epoch(Settings settings, TestCluster cluster, Injector injector, Consumer<String> say) {
    this.settings = settings;
    this.cluster = cluster;
    this.injector = injector;
    this.say = say;
  }

  /**
   * Runs the rounds from {@code first} to {@code last}. Stops early if one fails or {@link
   * System#nanoTime} reaches {@code until}.
   *
   * @return the number of the next round
   */
  int run(int first, int last, long until) {
    var health = new ClusterHealth(cluster, settings.mode());
    var schedule = settings.schedule();
    var number = first;
    try (var workloads = Workloads.start(cluster, settings.seed() + first, history)) {
      while (hasNoProblem() && number <= last && System.nanoTime() < until) {
        var run = new RoundRun(cluster, injector, health, history, settings);
        var report = run.run(schedule.round(number));
        rounds.add(report);
        say.accept(report.text());
        number++;
      }
      if (hasNoProblem()) {
        ends.addAll(workloads.readAll(cluster.awaitPrimary(), Bounds.scaled(Bounds.REPLAY)));
      }
    }
    return number;
  }

  private boolean hasNoProblem() {
    return rounds.stream().allMatch(it -> it.problem().isEmpty());
  }

  /** Checks the history for consistency violations. */
  Verdict verdict() {
    return Checks.judge(history, ends, settings.promises());
  }

  Episode episode() {
    var faults = rounds.stream().flatMap(it -> it.faults().stream()).toList();
    return new Episode(history, faults, ends, begun);
  }

  List<RoundReport> rounds() {
    return List.copyOf(rounds);
  }
}
