package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.busy.BusyBench;
import dev.matriarch.multijvm.bench.busy.Disturbance;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.busy.Size;
import dev.matriarch.multijvm.os.Choice;
import dev.matriarch.multijvm.os.Program;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options of the scenario {@code busy}; the other comparisons share those for the systems. */
final class BusyOptions {
  private static final class Disturbances implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Choice.options(Disturbance.values()).iterator();
    }
  }

  @Option(
      names = "--disturbances",
      split = ",",
      paramLabel = "NAME",
      completionCandidates = Disturbances.class,
      description = "busy: only these, of ${COMPLETION-CANDIDATES} (default: all)")
  private List<String> disturbances = List.of();

  @Option(
      names = "--systems",
      split = ",",
      paramLabel = "NAME",
      description =
          "busy, clients, drivers, footprint, throughput: matriarch, patroni or both (default:"
              + " both)")
  private List<String> systems = List.of();

  @Option(
      names = "--patroni-runs",
      paramLabel = "N",
      description =
          "busy, clients, drivers, footprint, throughput: runs with Patroni (default: --runs)")
  private Optional<Integer> patroniRuns = Optional.empty();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "busy: how long each load lasts (default: 5)")
  private int seconds = 5;

  @Option(
      names = "--small",
      description =
          "busy, footprint, throughput: little data and load, to try the benchmark itself")
  private boolean small;

  @Option(
      names = "--no-capabilities",
      description = "busy: run the agents without CPU priority and locked memory")
  private boolean noCapabilities;

  boolean isSmall() {
    return small;
  }

  Map<Product, Integer> runs(Program program, int runs) {
    patroniRuns.ifPresent(it -> program.require("--patroni-runs", it, 1, 1000));
    var counts = new EnumMap<Product, Integer>(Product.class);
    for (var product : program.chooseAll("--systems", systems, List.of(Product.values()))) {
      counts.put(product, product == Product.PATRONI ? patroniRuns.orElse(runs) : runs);
    }
    return counts;
  }

  BusyBench.Plan plan(Program program, int runs, Map<String, String> set) {
    program.require("--seconds", seconds, 1, 300);
    return new BusyBench.Plan(
        runs(program, runs),
        program.chooseAll("--disturbances", disturbances, List.of(Disturbance.values())),
        small ? Size.SMALL : Size.FULL,
        Duration.ofSeconds(seconds),
        !noCapabilities,
        set);
  }
}
