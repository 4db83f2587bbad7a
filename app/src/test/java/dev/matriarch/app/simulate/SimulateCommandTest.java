package dev.matriarch.app.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.app.Matriarch;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mutation.Mutation;
import dev.matriarch.simulator.mutation.Rulebook;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class SimulateCommandTest {
  private static final Pattern REPLAY =
      Pattern.compile("to replay it: matriarch simulate --seed (\\d+) --trace --without (\\S+)");

  private record Ran(int status, String out, String err) {}

  private static Ran simulate(String... arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    var line =
        Matriarch.commandLine()
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true));
    var all = new String[arguments.length + 1];
    all[0] = "simulate";
    System.arraycopy(arguments, 0, all, 1, arguments.length);
    return new Ran(line.execute(all), out.toString(), err.toString());
  }

  /** Each reading advances the clock, so the number of runs does not depend on the host. */
  private static Ran withSteppingClock(String... arguments) {
    var out = new StringWriter();
    var err = new StringWriter();
    var clock = new AtomicLong();
    var status =
        new CommandLine(new SimulateCommand(() -> clock.addAndGet(Duration.ofSeconds(4).toNanos())))
            .setOut(new PrintWriter(out, true))
            .setErr(new PrintWriter(err, true))
            .execute(arguments);
    return new Ran(status, out.toString(), err.toString());
  }

  @Test
  void theMinutesAreDividedBetweenTheElectionAndEtcd() {
    var ran = withSteppingClock("--minutes", "1", "--seed", "20");

    assertThat(ran.status()).isZero();
    assertThat(ran.out())
        .containsSubsequence(
            "built-in election: seeds 20 to 21", "2 seeds, ", "etcd: seeds 20 to 21", "2 seeds, ");
    assertThat(ran.err()).contains("etcd: starting at seed 20", "2 seeds in 32 of 30 s");
  }

  @Test
  @Tag("simulation")
  void aTimedSearchEndsWithTheCommandThatReplaysTheFailure() {
    var ran =
        withSteppingClock(
            "--minutes", "60", "--seed", "20", "--etcd", "--without", "bootstrap-position");

    assertThat(ran.out())
        .containsPattern("to replay it: matriarch simulate --etcd --seed \\d+ --trace")
        .doesNotContain("built-in election");
  }

  @Test
  void walksThatGoWellAreCounted() {
    var ran = simulate("--seeds", "5", "--seed", "10");

    assertThat(ran.status()).isZero();
    assertThat(ran.out())
        .containsPattern(
            "5 seeds, \\d+\\.\\d cluster-minutes in \\d+\\.\\d s: \\d+ cluster-minutes per second;"
                + " three-member clusters: \\d+ per CPU")
        .containsPattern("reached: .*elected [1-9]")
        .contains("5 seeds run, 0 failed")
        .containsPattern("runs by feature: .*switchover [1-5], .*replication slots \\d");
    assertThat(ran.err().lines()).allMatch(it -> it.contains(" of 5 seeds, "));
  }

  @Test
  @Tag("simulation")
  void theMarksDoNotDependOnTheNumberOfJobs() {
    var one = simulate("--seeds", "6").out().lines().skip(1).toList();
    var two = simulate("--seeds", "6", "--jobs", "2").out().lines().skip(1).toList();

    assertThat(two).isEqualTo(one).isNotEmpty();
  }

  @Test
  @Tag("simulation")
  void aDisabledRuleIsDetectedAndTheRunCanBeReplayed() {
    var ran = simulate("--without", "grant-kept");

    assertThat(ran.status()).isZero();
    assertThat(ran.out()).contains("invariant violated");
    var replay = REPLAY.matcher(ran.out());
    assertThat(replay.find()).isTrue();
    assertThat(replay.group(2)).isEqualTo("grant-kept");

    var again = simulate("--seed", replay.group(1), "--trace", "--without", "grant-kept");
    assertThat(again.status()).isZero();
    assertThat(again.out().lines().toList().getLast())
        .isEqualTo(ran.out().lines().filter(it -> it.startsWith("seed ")).findFirst().orElse(""));
  }

  @Test
  @Tag("simulation")
  void theSeedThatNoticesIsTheLowestWhateverTheNumberOfJobs() {
    var one = simulate("--without", "stop-first").out().lines().skip(1);
    var three = simulate("--without", "stop-first", "--jobs", "3").out().lines().skip(1);

    assertThat(three.filter(it -> it.startsWith("seed ")))
        .isNotEmpty()
        .isEqualTo(one.filter(it -> it.startsWith("seed ")).toList());
  }

  @Test
  void aDisabledRuleThatNoRunDetectsIsAFailure() {
    var ran = simulate("--without", "beat-numbers", "--seeds", "1");

    assertThat(ran.status()).isEqualTo(1);
    assertThat(ran.out()).doesNotContain("to replay it");
  }

  @Test
  @Tag("simulation")
  void aRarelyExercisedRuleIsTestedOnlyWithAnExplicitSeedCount() {
    var ran = simulate("--without", "incarnation");

    assertThat(ran.status()).isEqualTo(2);
    assertThat(ran.err()).contains("incarnation is rarely exercised").contains("--seeds N");
    assertThat(simulate("--without", "incarnation", "--seeds", "3").status()).isEqualTo(1);
  }

  @Test
  @Tag("simulation")
  void theSearchContinuesAfterAFailure() throws InterruptedException {
    var broken = new Simulated.WithElection(Mutation.PROMOTED_WITHOUT_THE_SETTING);
    var plan = new SeedBatch.Plan(0, 20, Optional.empty(), broken, 2, false);
    var result = new SeedBatch(plan, System::nanoTime, _ -> {}).run();
    assertThat(result.runs()).isEqualTo(20);
    assertThat(result.failures()).hasSizeGreaterThan(2).extracting(RunReport::seed).isSorted();
  }

  @Test
  void failuresAreGroupedByInvariantWithViolationsFirst() {
    var failures =
        List.of(
            failed(1, RunReport.Kind.NOT_WELL, "no leader"),
            failed(2, RunReport.Kind.VIOLATION, "n0 lacks 3:0/2E5 of Set[n1, n2]"),
            failed(7, RunReport.Kind.VIOLATION, "n4 lacks 12:0/AB of Set[n0]"));
    assertThat(FailureSummary.of(9, failures, it -> "replay " + it))
        .containsSubsequence(
            "2 failed: _ lacks _ of _",
            "seeds: 2, 7",
            "to replay it: replay 2",
            "1 failed: no leader",
            "9 seeds run, 3 failed");
  }

  private static RunReport failed(long seed, RunReport.Kind kind, String what) {
    return new RunReport(
        seed, 3, 0, new Marks(), Optional.of(new RunReport.Failure(kind, what, "")));
  }

  @Test
  void aBatchListsTheSituationsThatItMissed() {
    var reached = new Marks();
    var few =
        new SeedBatch.Result(
            Simulated.of(false), 1, 0, 1, 1, reached, new SeedBatch.Share(0, 0), List.of());

    assertThat(few.missed()).hasSize(Mark.values().length).contains("elected", "data set back");
  }

  @Test
  void aTraceListsTheEventsInChronologicalOrder() {
    var ran = simulate("--seed", "3", "--trace");

    assertThat(ran.status()).isZero();
    assertThat(ran.out()).contains("is elected for term 1").contains("PostgreSQL: primary on");
    var times = Pattern.compile("(?m)^ *(\\d+\\.\\d+) s").matcher(ran.out()).results();
    assertThat(times.map(it -> Double.valueOf(it.group(1))).toList())
        .hasSizeGreaterThan(50)
        .isSorted();
    assertThat(simulate("--seed", "3", "--trace").out()).isEqualTo(ran.out());
  }

  @Test
  void everyRuleHasItsOwnNameAndALine() {
    var ran = simulate("--list-rules");

    assertThat(ran.status()).isZero();
    assertThat(ran.out().lines()).hasSize(Mutation.values().length - 1);
    var named = EnumSet.noneOf(Mutation.class);
    Rulebook.all().stream()
        .map(it -> Rulebook.named(it.name()))
        .flatMap(Optional::stream)
        .forEach(it -> named.add(it.off()));
    assertThat(named).isEqualTo(EnumSet.complementOf(EnumSet.of(Mutation.NONE)));
    assertThat(List.of(ran.out().split("\\R"))).allMatch(it -> it.matches("[a-z-]+ +\\S.*"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --seeds 0             | --seeds must be 1 or more, not 0
          --minutes 0           | --minutes must be 1 or more, not 0
          --minutes 1.5         | '1.5'
          --minutes 1 --seeds 2 | --minutes cannot be combined
          --minutes 1 --trace   | --minutes cannot be combined
          --seeds many          | 'many'
          --seed -1             | --seed must be 0 or more, not -1
          --jobs 0              | --jobs must be 1 to 256, not 0
          --without luck        | unknown rule 'luck'. Rules: guardian-margin,
          --trace --seeds 2     | --trace applies to a single seed
          --seed 9223372036854775807 | the highest possible seed is
          surplus               | surplus
          """)
  void wrongUseIsExplained(String arguments, String message) {
    var ran = simulate(arguments.split(" +"));

    assertThat(ran.status()).isEqualTo(2);
    assertThat(ran.err()).contains(message).contains("Usage: matriarch simulate");
    assertThat(ran.out()).isEmpty();
  }

  @Test
  void clustersWithEtcdAreSimulatedToo() {
    assertThat(simulate("--etcd", "--seeds", "3").out()).contains("3 seeds, ").contains("elected");
    assertThat(simulate("--etcd", "--list-rules").out()).contains("heirs-wait");

    var told = simulate("--etcd", "--seed", "0", "--trace");
    assertThat(told.status()).isZero();
    assertThat(told.out()).contains("is elected for timeline 1");
    assertThat(simulate("--etcd", "--without", "majority").err())
        .contains("unknown rule 'majority'. Rules: renewal-confirmed,");
  }

  @Test
  void helpNamesTheExitStatus() {
    var ran = simulate("--help");

    assertThat(ran.status()).isZero();
    assertThat(ran.out()).contains("Exit status: 0").contains("--list-rules");
  }
}
