package dev.matriarch.app.simulate;

import dev.matriarch.simulator.mark.RunReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code simulate}: runs the agent's own state machines as whole clusters in virtual time. Each
 * seed determines a sequence of faults, after which the cluster must recover.
 */
@Command(
    name = "simulate",
    description = {
      "Run simulated clusters with injected faults, and check the safety invariants.",
      "",
      "Each seed simulates one cluster of 3 or 5 members for 40 seconds of crashes, network"
          + " partitions, frozen agents, lost voter state and operator requests, followed by"
          + " recovery. The election and all decisions about PostgreSQL are the agent's own code;"
          + " PostgreSQL, the network and the clocks are modeled. The same seed always gives the"
          + " same run. The search continues after a failure, and groups the failures by"
          + " invariant.",
      ""
    },
    footer = {
      "",
      "Exit status: 0 if all runs passed (with --without: a run detected the disabled rule); 1 if"
          + " an invariant was violated (with --without: no run detected it), or if a large set of"
          + " runs missed a required situation; 2 on a usage error."
    },
    mixinStandardHelpOptions = true)
public final class SimulateCommand implements Callable<Integer> {
  private static final int JOBS_MAX = 256;
  private static final int SEEDS = 100;

  /** Enough seeds, with a margin, for the disabled rule that is hardest to detect. */
  private static final int SEEDS_WITHOUT_A_RULE = 8_000;

  /** With at least this many seeds, a situation that is never reached indicates a simulator bug. */
  private static final int SEEDS_THAT_REACH_ALL = 600;

  /** Random seeds have at most 15 digits, so that they are easy to copy. */
  private static final long RANDOM_SEED_BOUND = 1_000_000_000_000_000L;

  private final LongSupplier clockNs;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--seeds",
      paramLabel = "N",
      description =
          "The number of seeds (default: "
              + SEEDS
              + "; with --without, up to "
              + SEEDS_WITHOUT_A_RULE
              + ").")
  private Optional<Integer> seeds = Optional.empty();

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "The first seed (default: 0; with --minutes, a random one).")
  private Optional<Long> seed = Optional.empty();

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description =
          "Run for N minutes: half with the built-in election and half with etcd, or with --etcd"
              + " only with etcd.")
  private Optional<Integer> minutes = Optional.empty();

  @Option(
      names = "--jobs",
      paramLabel = "J",
      description = "The number of parallel runs (default: 1). Does not affect the result.")
  private int jobs = 1;

  @Option(names = "--trace", description = "Print the events of one seed.")
  private boolean trace;

  @Option(
      names = "--without",
      paramLabel = "RULE",
      description = "Disable a rule, and search for a seed that detects it; see --list-rules.")
  private Optional<String> without = Optional.empty();

  @Option(
      names = "--etcd",
      description =
          "Simulate clusters that keep the leader lease in etcd. These have their own rules.")
  private boolean withEtcd;

  @Option(names = "--list-rules", description = "List the rules that --without can disable.")
  private boolean listRules;

  public SimulateCommand() {
    this(System::nanoTime);
  }

  SimulateCommand(LongSupplier clockNs) {
    this.clockNs = clockNs;
  }

  @Override
  public Integer call() throws InterruptedException {
    var out = spec.commandLine().getOut();
    if (listRules) {
      Simulated.rules(withEtcd).forEach(it -> out.println(line(it)));
      return 0;
    }
    check();
    var rule = without.map(this::rule);
    var cluster = rule.map(Simulated.Rule::without).orElseGet(() -> Simulated.of(withEtcd));
    if (trace) {
      return status(traceSeed(out, cluster));
    }
    if (minutes.isPresent()) {
      // A disabled rule belongs to one kind of cluster.
      var clusters =
          withEtcd || rule.isPresent() ? List.of(cluster) : List.of(cluster, Simulated.of(true));
      return status(explore(out, clusters, Duration.ofMinutes(minutes.get())));
    }
    var many = seeds.orElse(rule.isPresent() ? SEEDS_WITHOUT_A_RULE : SEEDS);
    var plan =
        new SeedBatch.Plan(
            seed.orElse(0L), many, Optional.empty(), cluster, jobs, without.isPresent());
    var result = new SeedBatch(plan, clockNs, this::progress).run();
    out.println(result.render());
    explain(out, result);
    var missed =
        rule.isEmpty()
            && result.failures().isEmpty()
            && many >= SEEDS_THAT_REACH_ALL
            && !result.missed().isEmpty();
    if (missed) {
      out.println("situations that were never reached, and so not tested: " + result.missed());
    }
    return missed ? 1 : status(!result.failures().isEmpty());
  }

  /** Divides the time among the clusters, and returns whether a run failed. */
  private boolean explore(PrintWriter out, List<Simulated> clusters, Duration time)
      throws InterruptedException {
    long first = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(RANDOM_SEED_BOUND));
    var limit = Optional.of(time.dividedBy(clusters.size()));
    var failed = false;
    for (var cluster : clusters) {
      var name =
          switch (cluster) {
            case Simulated.WithElection _ -> "built-in election";
            case Simulated.WithEtcd _ -> "etcd";
          };
      progress("%s: starting at seed %d".formatted(name, first));
      var plan =
          new SeedBatch.Plan(first, Integer.MAX_VALUE, limit, cluster, jobs, without.isPresent());
      var result = new SeedBatch(plan, clockNs, this::progress).run();
      out.println("%s: seeds %d to %d".formatted(name, first, first + result.runs() - 1));
      out.println(result.render());
      explain(out, result);
      failed |= !result.failures().isEmpty();
    }
    return failed;
  }

  private static String line(Simulated.Rule rule) {
    var rare = rule.isRare() ? "; rarely exercised" : "";
    return "%-20s %s%s".formatted(rule.name(), rule.sentence(), rare);
  }

  private void check() {
    long first = seed.orElse(0L);
    require(first >= 0, "--seed must be 0 or more, not " + first);
    require(minutes.orElse(1) >= 1, "--minutes must be 1 or more, not " + minutes.orElse(1));
    require(
        minutes.isEmpty() || (seeds.isEmpty() && !trace),
        "--minutes cannot be combined with --seeds or --trace");
    require(seeds.orElse(1) >= 1, "--seeds must be 1 or more, not " + seeds.orElse(1));
    require(
        jobs >= 1 && jobs <= JOBS_MAX, "--jobs must be 1 to %d, not %d".formatted(JOBS_MAX, jobs));
    int most = minutes.isPresent() ? Integer.MAX_VALUE : seeds.orElse(SEEDS_WITHOUT_A_RULE);
    require(first <= Long.MAX_VALUE - most, "the highest possible seed is " + Long.MAX_VALUE);
    var rare = without.map(this::rule).filter(Simulated.Rule::isRare);
    require(
        rare.isEmpty() || seeds.isPresent() || minutes.isPresent() || trace,
        rare.map(Simulated.Rule::name).orElse("")
            + " is rarely exercised by a run, and has its own test. Use --seeds N to search for it"
            + " anyway.");
    require(
        !trace || seeds.orElse(1) == 1,
        "--trace applies to a single seed. Use --seed instead of --seeds.");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new ParameterException(spec.commandLine(), otherwise);
    }
  }

  private Simulated.Rule rule(String name) {
    return Simulated.rules(withEtcd).stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new ParameterException(
                spec.commandLine(),
                "unknown rule '%s'. Rules: %s"
                    .formatted(
                        name,
                        Simulated.rules(withEtcd).stream()
                            .map(Simulated.Rule::name)
                            .collect(Collectors.joining(", ")))));
  }

  /** The exit status. With a disabled rule, a failing run is the expected result. */
  private int status(boolean failed) {
    return failed == without.isPresent() ? 0 : 1;
  }

  /** Runs one seed with a trace, and returns whether it failed. */
  private boolean traceSeed(PrintWriter out, Simulated cluster) {
    var report = cluster.walk(seed.orElse(0L), Optional.of(out::println));
    out.println();
    out.println("reached: " + SeedBatch.text(cluster, report.marks()));
    report.failure().ifPresent(_ -> out.println(FailureSummary.line(report)));
    return counts(cluster, report);
  }

  static boolean counts(Simulated cluster, RunReport report) {
    return report.failure().filter(it -> cluster.isNoticedBy(it.kind())).isPresent();
  }

  private void explain(PrintWriter out, SeedBatch.Result result) {
    if (without.isEmpty()) {
      FailureSummary.of(result.runs(), result.failures(), it -> command(result.cluster(), it))
          .forEach(out::println);
    } else if (!result.failures().isEmpty()) {
      var first = result.failures().getFirst();
      out.println();
      out.println("the simulator detected that %s is disabled".formatted(without.get()));
      out.println(FailureSummary.line(first));
      out.println("to replay it: " + command(result.cluster(), first.seed()));
    }
  }

  private String command(Simulated cluster, long failed) {
    return "matriarch simulate%s --seed %d --trace%s"
        .formatted(
            cluster instanceof Simulated.WithEtcd ? " --etcd" : "",
            failed,
            without.map(it -> " --without " + it).orElse(""));
  }

  private void progress(String line) {
    spec.commandLine().getErr().println(line);
    spec.commandLine().getErr().flush();
  }
}
