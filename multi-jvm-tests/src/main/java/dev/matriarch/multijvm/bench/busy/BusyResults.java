package dev.matriarch.multijvm.bench.busy;

import dev.matriarch.multijvm.bench.result.Markdown;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** All runs of the scenario, and their table. The goal applies to Matriarch only. */
public final class BusyResults {
  private static final List<String> HEADS =
      List.of(
          "disturbance",
          "system",
          "failovers",
          "session kept",
          "kept through HAProxy",
          "rows lost",
          "longest commit",
          "goal");

  private final List<Observation> observations = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  void add(Observation observation) {
    observations.add(observation);
  }

  void addFailure(String message) {
    failures.add(message);
  }

  /** Why runs could not be measured, one line each. */
  public List<String> failures() {
    return List.copyOf(failures);
  }

  /** Whether every run was measured and Matriarch met the goal in all of its runs. */
  public boolean good() {
    return failures.isEmpty()
        && observations.stream().allMatch(it -> it.product() == Product.PATRONI || it.meetsGoal());
  }

  public String table() {
    var rows = new ArrayList<List<String>>();
    for (var disturbance : Disturbance.values()) {
      for (var product : Product.values()) {
        var runs =
            observations.stream()
                .filter(it -> it.disturbance() == disturbance && it.product() == product)
                .toList();
        if (!runs.isEmpty()) {
          rows.add(row(disturbance, product, runs));
        }
      }
    }
    return Markdown.table(HEADS, rows);
  }

  private static List<String> row(
      Disturbance disturbance, Product product, List<Observation> runs) {
    var verdict = runs.stream().allMatch(Observation::meetsGoal) ? "ok" : "**missed**";
    return List.of(
        disturbance.option(),
        product.option(),
        share(runs, Observation::failover),
        share(runs, Observation::directKept),
        share(runs, Observation::proxiedKept),
        Integer.toString(runs.stream().mapToInt(Observation::lostRows).sum()),
        runs.stream().mapToLong(it -> it.longestCommit().toMillis()).max().orElseThrow() + " ms",
        product == Product.MATRIARCH ? verdict : "");
  }

  private static String share(List<Observation> runs, Predicate<Observation> counted) {
    return "%d of %d".formatted(runs.stream().filter(counted).count(), runs.size());
  }
}
