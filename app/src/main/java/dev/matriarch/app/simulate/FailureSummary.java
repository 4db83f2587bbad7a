package dev.matriarch.app.simulate;

import dev.matriarch.simulator.mark.RunReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/** Describes the failed seeds of a search, grouped by the invariant that they violate. */
final class FailureSummary {
  private static final int SEEDS_SHOWN = 10;

  private FailureSummary() {}

  /** Safety violations come first. {@code replay} gives the command for a seed. */
  static List<String> of(int runs, List<RunReport> failures, LongFunction<String> replay) {
    var groups =
        failures.stream()
            .sorted(Comparator.comparing(it -> it.failure().orElseThrow().kind()))
            .collect(
                Collectors.groupingBy(
                    it -> it.failure().orElseThrow().invariant(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    var lines = new ArrayList<String>();
    groups.forEach((invariant, group) -> {
      var seeds =
          group.stream()
              .limit(SEEDS_SHOWN)
              .map(it -> Long.toString(it.seed()))
              .collect(Collectors.joining(", "));
      lines.add("");
      lines.add("%d failed: %s".formatted(group.size(), invariant));
      lines.add("seeds: " + seeds + (group.size() > SEEDS_SHOWN ? ", ..." : ""));
      lines.add(line(group.getFirst()));
      lines.add("to replay it: " + replay.apply(group.getFirst().seed()));
    });
    lines.add("");
    lines.add("%d seeds run, %d failed".formatted(runs, failures.size()));
    return lines;
  }

  static String line(RunReport failed) {
    var failure = failed.failure().orElseThrow();
    var kind =
        switch (failure.kind()) {
          case VIOLATION -> "invariant violated";
          case NOT_WELL -> "the cluster did not recover";
          case ERROR -> "internal error";
        };
    return "seed %d after %.3f s, %s: %s"
        .formatted(failed.seed(), failed.virtualMs() / 1000.0, kind, failure.what());
  }
}
