package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.life.LifeRun;
import dev.matriarch.multijvm.life.LifeStep;
import dev.matriarch.multijvm.life.Mileage;
import dev.matriarch.multijvm.os.Choice;
import dev.matriarch.multijvm.sweep.RepositoryState;
import dev.matriarch.multijvm.sweep.Sweep;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The main class of {@code multi-jvm-tests/chaos}. */
@Command(
    name = "multi-jvm-tests/chaos",
    usageHelpWidth = 120,
    description = {
      "Does to a cluster of real agents and PostgreSQL what the world does, and checks what its"
          + " clients were told.",
      "The hosts are network namespaces at a bridge. Needs root. One line for each round.",
      "Without --mode, the cluster is as strict as a new one is by default.",
      ""
    },
    footer = {
      "",
      "Exit status: 0 all is well, 1 something is not, 2 used wrongly.",
      "A run leaves a folder below multi-jvm-tests/target/chaos: recovery times, and if something"
          + " is not well the history,",
      "the logs of all nodes merged by time, the picture and the command to replay."
    })
final class Chaos extends ClusterProgram {
  private static final Set<String> LIFE_OPTIONS =
      Set.of(
          "--life",
          "--minutes",
          "--seed",
          "--rounds",
          "--print",
          "--steps",
          "--etcd",
          "--modern",
          "--megabytes",
          "--timelines");

  private static final Set<String> SWEEP_OPTIONS =
      Set.of(
          "--sweep",
          "--minutes",
          "--seed",
          "--part",
          "--case",
          "--list",
          "--again",
          "--repository",
          "--pgbackrest");

  private static final class Steps implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Choice.options(LifeStep.values()).iterator();
    }
  }

  private static final class Kinds implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Choice.options(FaultKind.values()).iterator();
    }
  }

  @Option(names = "--minutes", paramLabel = "N", description = "no round begins later (default: 6)")
  private int minutes = 6;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "of the schedule (default: a new one, which is printed)")
  private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "NAME",
      completionCandidates = Kinds.class,
      description = "several with commas; default all: ${COMPLETION-CANDIDATES}")
  private List<String> faults = List.of();

  @Option(
      names = "--overlap",
      paramLabel = "N",
      description = "at most so many faults at a time, 1 to 5 (default: 3)")
  private int overlap = 3;

  @Option(
      names = "--first",
      paramLabel = "N",
      description = "number of the round to begin with (default: 1)")
  private int first = 1;

  @Option(names = "--rounds", paramLabel = "N", description = "at most so many")
  private int rounds = Integer.MAX_VALUE;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description =
          "a key of the dynamic configuration, or postgresql.parameters.NAME; may be repeated")
  private Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--postgresql",
      paramLabel = "N",
      description =
          "the major version, 13 to 19, which is downloaded if necessary (default: the newest"
              + " stable one)")
  private int postgresql;

  @Option(
      names = "--print",
      paramLabel = "N",
      description = "print the first so many rounds of the schedule, and do nothing")
  private int print;

  @Option(
      names = "--life",
      description =
          "take one production cluster through the manual's procedures, with faults and power cuts"
              + " in between, and finally restore it from the archive; goes with --minutes, --seed,"
              + " --rounds, --print and --steps")
  private boolean life;

  @Option(
      names = "--etcd",
      description =
          "with --life: keep the lease in etcd, and leave out the steps that need votes or replace"
              + " the data")
  private boolean etcd;

  @Option(
      names = "--modern",
      description =
          "with --life: begin with PostgreSQL 18, large WAL segments, a login trigger and the newer"
              + " timeouts, and leave out the upgrades")
  private boolean modern;

  @Option(
      names = "--steps",
      split = ",",
      paramLabel = "NAME",
      completionCandidates = Steps.class,
      description =
          "with --life: exactly these steps, however long they take: ${COMPLETION-CANDIDATES}")
  private List<String> steps = List.of();

  @Option(
      names = "--sweep",
      description =
          "cut the power of each role at each step of a failover, a switchover, a rejoin and a"
              + " clone, and leave the host dead; then the aimed cases. Takes about 110 minutes,"
              + " and resumes from the results in multi-jvm-tests/target/sweep; goes with --seed"
              + " (default: 1), --minutes (default: no limit), --part, --case, --repository,"
              + " --pgbackrest, --list and --again")
  private boolean sweep;

  @Option(
      names = "--part",
      split = ",",
      paramLabel = "N",
      description =
          "with --sweep: only these parts, 1 to " + Sweep.PARTS + ", of 10 to 15 minutes each")
  private List<Integer> parts = List.of();

  @Option(
      names = "--case",
      split = ",",
      paramLabel = "NAME",
      description =
          "with --sweep: only these cases, even if they have passed:"
              + " PROCEDURE[/STEP[/ROLE]] or GROUP[/NAME], as --list shows them")
  private List<String> cases = List.of();

  @Option(
      names = "--list",
      description = "with --sweep: print the cases and their latest results, and run nothing")
  private boolean list;

  @Option(names = "--again", description = "with --sweep: also run the cases that have passed")
  private boolean again;

  @Option(
      names = "--repository",
      paramLabel = "STATE",
      description = "with --sweep: the pgBackRest repository: none (default), working or hanging")
  private String repository = "none";

  @Option(
      names = "--pgbackrest",
      paramLabel = "VERSION",
      description = "with --sweep: the version of pgBackRest: newest (default) or 2.45")
  private String pgBackRest = Sweep.PGBACKREST_VERSIONS.getFirst();

  @Mixin private MileageOptions mileageOptions = new MileageOptions();

  @Spec private CommandSpec command = CommandSpec.create();

  private Chaos() {}

  public static void main(String[] words) {
    main(new Chaos(), words);
  }

  @Override
  public Integer call() throws IOException {
    var settings = settings();
    if (sweep) {
      return sweep();
    }
    for (var option :
        List.of("--part", "--case", "--list", "--again", "--repository", "--pgbackrest")) {
      if (isGiven(option)) {
        throw wrong(option + " requires --sweep");
      }
    }
    if (life) {
      return life();
    }
    for (var option : List.of("--steps", "--etcd", "--modern", "--megabytes", "--timelines")) {
      if (isGiven(option)) {
        throw wrong(option + " requires --life");
      }
    }
    if (!isGiven("--mode")) {
      settings = settings.withDefaultStrictness();
    }
    var out = out();
    if (print > 0) {
      out.println(settings.drawn(print));
      return 0;
    }
    if (isGiven("--postgresql")) {
      require("--postgresql", postgresql, 13, 19);
      PostgresPrograms.of(postgresql).makeUsual();
    }
    say(ChaosRun.replay(settings, settings.first() - 1 + Math.min(rounds, 9999)));
    var result =
        ChaosRun.run(
            settings, Path.of(System.getProperty("basedir", ""), "target/chaos"), this::sayNow);
    out.printf("%n%s%n%n", result.table());
    result.problems().forEach(it -> out.println("PROBLEM: " + it));
    out.printf(
        "%d rounds, %s; see %s%n",
        result.rounds(), result.isClean() ? "all is well" : "NOT well", result.folder());
    return result.isClean() ? 0 : 1;
  }

  private boolean isGiven(String option) {
    return command.commandLine().getParseResult().hasMatchedOption(option);
  }

  private void allowOnly(Set<String> options, String with) {
    for (var option : command.commandLine().getParseResult().matchedOptions()) {
      if (!options.contains(option.longestName())) {
        throw wrong(option.longestName() + " cannot be used with " + with);
      }
    }
  }

  private int sweep() throws IOException {
    allowOnly(SWEEP_OPTIONS, "--sweep");
    var selection = selection();
    if (list) {
      selection.list().forEach(this::say);
    } else {
      var time = isGiven("--minutes") ? Duration.ofMinutes(minutes) : Duration.ofDays(365);
      selection.run(again || !cases.isEmpty(), time, this::sayNow);
    }
    say("");
    selection.report().forEach(this::say);
    return !list && selection.hasFailures() ? 1 : 0;
  }

  private Sweep selection() {
    parts.forEach(it -> require("--part", it, 1, Sweep.PARTS));
    var folder = Path.of(System.getProperty("basedir", ""), "target/sweep");
    var state =
        Stream.of(RepositoryState.values())
            .filter(it -> it.option().equals(repository))
            .findFirst()
            .orElseThrow(() -> wrong("--repository must be none, working or hanging"));
    if (!Sweep.PGBACKREST_VERSIONS.contains(pgBackRest)) {
      throw unknown("--pgbackrest", pgBackRest, Sweep.PGBACKREST_VERSIONS);
    }
    try {
      return new Sweep(isGiven("--seed") ? seed : 1, state, pgBackRest, parts, cases, folder);
    } catch (IllegalArgumentException e) {
      throw wrong("--case: %s. Use --sweep --list to see the cases.".formatted(e.getMessage()));
    }
  }

  private int life() {
    allowOnly(LIFE_OPTIONS, "--life");
    var mileage = mileageOptions.mileage(this);
    var timelines = mileage.map(Mileage::timelineSteps).orElse(List.of());
    var hasOtherSteps =
        timelines.isEmpty()
            || Stream.of("--steps", "--minutes", "--rounds").anyMatch(this::isGiven);
    var length = hasOtherSteps ? Math.min(rounds, 100_000) : 0;
    var planned =
        steps.isEmpty()
            ? LifeStep.schedule(seed, length, etcd).stream()
                .filter(it -> !modern || !it.isUpgrade())
                .toList()
            : namedSteps();
    var schedule = mileage.map(it -> MileageOptions.fitting(planned, it, this)).orElse(planned);
    if (print > 0) {
      Stream.concat(timelines.stream(), schedule.stream())
          .limit(print)
          .map(LifeStep::option)
          .forEach(this::say);
      return 0;
    }
    var time = steps.isEmpty() ? Duration.ofMinutes(minutes) : Duration.ofDays(365);
    var run = new LifeRun(seed, this::sayNow).withEtcd(etcd).modern(modern);
    mileage.ifPresent(run::measureWith);
    var problem = run.run(schedule, time);
    mileage.ifPresent(it -> say(System.lineSeparator() + it.summary()));
    say(problem.map("PROBLEM "::concat).orElse("all is well"));
    return problem.isEmpty() ? 0 : 1;
  }

  private List<LifeStep> namedSteps() {
    var named = new ArrayList<LifeStep>();
    for (var name : steps) {
      var step = choose("--steps", name, List.of(LifeStep.values()));
      if (!step.canFollow(named)) {
        throw wrong("--steps: %s is no longer possible after the steps before it".formatted(name));
      }
      if (etcd && !step.worksWithEtcd()) {
        throw wrong("--steps: %s cannot be chosen with --etcd".formatted(name));
      }
      if (modern && step.isUpgrade()) {
        throw wrong("--steps: %s cannot be chosen with --modern".formatted(name));
      }
      named.add(step);
    }
    return named;
  }

  private Settings settings() {
    require("--minutes", minutes, 1, 10_000);
    require("--overlap", overlap, 1, 5);
    require("--first", first, 1, 1_000_000);
    require("--rounds", rounds, 1, Integer.MAX_VALUE);
    require("--print", print, 0, 10_000);
    var problem = ClusterSettings.problem(set);
    if (problem.isPresent()) {
      throw wrong("--set " + problem.get());
    }
    for (var key : List.of("ttl", "fence_timeout")) {
      if (set.containsKey(key) && !set.get(key).matches("[0-9]{1,6}([.][0-9]+)?")) {
        throw wrong("--set %s: '%s' is not a number of seconds".formatted(key, set.get(key)));
      }
    }
    return new Settings(
        seed,
        mode(),
        members(),
        Duration.ofMinutes(minutes),
        first,
        rounds,
        overlap,
        chooseAll("--faults", faults, List.of(FaultKind.values())),
        new TreeMap<>(set));
  }
}
