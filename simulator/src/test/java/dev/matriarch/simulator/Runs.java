package dev.matriarch.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mark.Situation;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.ArrayList;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Runs seeds on all CPUs. The result does not depend on their number. */
public final class Runs {
  /** The default build runs the seeds below this one with the built-in election. */
  static final int FIRST_SEEDS = 250;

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
        "matriarch simulate --store",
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

  public static void assertReached(Marks marks, Situation[]... required) {
    assertThat(
            Stream.of(required)
                .flatMap(Stream::of)
                .filter(it -> !it.isRare() && marks.count(it) == 0))
        .as("situations that no run reached")
        .isEmpty();
  }
}
