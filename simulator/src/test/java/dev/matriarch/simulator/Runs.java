package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.Feature;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mark.Situation;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Runs seeds on all CPUs. The result does not depend on their number. */
public final class Runs {
  /** The default build runs the seeds below this one with the built-in election. */
  static final int FIRST_SEEDS = 250;

  private static final int FURTHER_SEEDS = 1_000;
  private static final int BATCH = 50;

  private static Optional<Marks> first = Optional.empty();

  private Runs() {}

  /** What the first seeds reach. Several tests read it, and they run only once. */
  static synchronized Marks ofFirstSeeds() {
    if (first.isEmpty()) {
      first = Optional.of(withElection(LongStream.range(0, FIRST_SEEDS)));
    }
    return first.orElseThrow();
  }

  /** Requires every run to pass, and returns what they have reached. */
  static Marks withElection(LongStream seeds) {
    return passing(
        seeds,
        "matriarch simulate",
        seed -> {
          var report = SimulationRun.report(seed, Mutation.NONE, Optional.empty());
          if (report.failure().isEmpty()) {
            assertThat(report.marks().count(Mark.ELECTED))
                .as("elections of seed %d", seed)
                .isPositive();
          }
          return report;
        });
  }

  /** Requires every run to pass, and returns what they have reached. */
  public static Marks withEtcd(LongStream seeds) {
    return passing(
        seeds,
        "matriarch simulate --etcd",
        seed -> SimulationRun.withEtcd(seed, Optional.empty(), Optional.empty()));
  }

  private static Marks passing(LongStream seeds, String command, LongFunction<RunReport> run) {
    var marks = new Marks();
    var failures = new ArrayList<String>();
    for (var report : seeds.parallel().mapToObj(run).toList()) {
      marks.add(report.marks());
      report
          .failure()
          .ifPresent(it ->
              failures.add(
                  "%s%nto replay it: %s --seed %d --trace%n"
                      .formatted(it.what(), command, report.seed())));
    }
    assertThat(failures).as("failed runs").isEmpty();
    return marks;
  }

  public static void assertExercised(
      Marks marks, long nextSeed, Function<LongStream, Marks> run, List<Feature> required) {
    assertCovered(marks, nextSeed, run, required, (reached, it) -> reached.runsWith(it) > 0);
  }

  public static void assertReached(
      Marks marks, long nextSeed, Function<LongStream, Marks> run, Situation[]... required) {
    var situations = Stream.of(required).flatMap(Stream::of).filter(it -> !it.isRare()).toList();
    assertCovered(marks, nextSeed, run, situations, (reached, it) -> reached.count(it) > 0);
  }

  /**
   * Any change may move a rare situation out of a fixed range, so the following seeds count too.
   */
  private static <T> void assertCovered(
      Marks marks,
      long nextSeed,
      Function<LongStream, Marks> run,
      List<T> required,
      BiPredicate<Marks, T> covers) {
    var missing = new ArrayList<>(required);
    missing.removeIf(it -> covers.test(marks, it));
    for (var seed = nextSeed;
        !missing.isEmpty() && seed < nextSeed + FURTHER_SEEDS;
        seed += BATCH) {
      IO.println("not reached before seed %d: %s".formatted(seed, missing));
      var more = run.apply(LongStream.range(seed, seed + BATCH));
      missing.removeIf(it -> covers.test(more, it));
    }
    assertThat(missing).as("what no run has reached").isEmpty();
  }
}
