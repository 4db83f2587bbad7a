package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.backup.BackupBench;
import dev.matriarch.multijvm.bench.backup.BackupFigures;
import dev.matriarch.multijvm.bench.busy.BusyBench;
import dev.matriarch.multijvm.bench.busy.Comparison;
import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.clients.ClientsBench;
import dev.matriarch.multijvm.bench.drivers.DriversBench;
import dev.matriarch.multijvm.bench.drivers.DriversResults;
import dev.matriarch.multijvm.bench.footprint.Footprint;
import dev.matriarch.multijvm.bench.result.Bench;
import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Machine;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.bench.result.Results;
import dev.matriarch.multijvm.bench.result.Scenario;
import dev.matriarch.multijvm.bench.result.Timeouts;
import dev.matriarch.multijvm.bench.throughput.ThroughputBench;
import dev.matriarch.multijvm.cluster.ClusterSettings;
import dev.matriarch.multijvm.cluster.Distribution;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.os.Program;
import dev.matriarch.multijvm.store.EtcdServers;
import dev.matriarch.multijvm.store.PatroniMember;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The main class of {@code multi-jvm-tests/bench}. */
@Command(
    name = "multi-jvm-tests/bench",
    usageHelpWidth = 120,
    description = {
      "Measures fail-overs of a cluster whose hosts are network namespaces at a bridge, with real"
          + " PostgreSQL.",
      "Needs root, and a machine where nothing else runs. Prints one JSON line for each run and a"
          + " table at the end.",
      ""
    },
    footer = {
      "",
      "Exit status: 0 all goals reached, 1 a goal missed or a run failed, 2 used wrongly.",
      "The scenarios and their method: docs/development/benchmark-method.md"
    })
final class Benchmark extends Program {
  private static final String ALL = "all";
  private static final String BACKUP = "backup";
  private static final String BUSY = "busy";
  private static final String CLIENTS = "clients";
  private static final String DRIVERS = "drivers";
  private static final String FOOTPRINT = "footprint";
  private static final String THROUGHPUT = "throughput";

  private static final class Scenarios implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stream.concat(
              Stream.of(Scenario.values()).map(Scenario::option),
              Stream.of(BACKUP, BUSY, CLIENTS, DRIVERS, FOOTPRINT, THROUGHPUT, ALL))
          .iterator();
    }
  }

  @Option(
      names = "--scenario",
      required = true,
      split = ",",
      paramLabel = "NAME",
      completionCandidates = Scenarios.class,
      description =
          "one of, or several with commas: ${COMPLETION-CANDIDATES} (all: every fault; not the"
              + " soak, idle, agent-restart, backup, the comparisons with Patroni and what is done"
              + " by hand)")
  private List<String> scenarios = List.of();

  @Option(names = "--runs", paramLabel = "N", description = "of each scenario (default: 1)")
  private int runs = 1;

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = "synchronous_mode of the cluster: quorum (default), on, off")
  private String modeName = "quorum";

  @Option(names = "--nodes", paramLabel = "N", description = "3 to 7 (default: 3)")
  private int nodes = 3;

  @Option(
      names = "--freeze",
      paramLabel = "SECONDS",
      description = "how long agent-frozen freezes it (default: 60)")
  private int freeze = 60;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "how long pgbench-soak takes (default: 30)")
  private int minutes = 30;

  @Option(names = "--scale", paramLabel = "N", description = "of pgbench's tables (default: 10)")
  private int scale = 10;

  @Option(
      names = "--writers",
      paramLabel = "N",
      description = "that go to where rows are taken, besides probes and client (default: 2)")
  private int writers = 2;

  @Option(
      names = "--idle-sessions",
      paramLabel = "N",
      description = "on the primary at the time of the fault; raises max_connections (default: 0)")
  private int idleSessions;

  @Option(
      names = "--quiet",
      paramLabel = "MS",
      description =
          "begin a run only once the fixed piece of work takes at most MS, because the machine's"
              + " neighbours are quiet; it fails if they are not within ten minutes")
  private Optional<Integer> quiet = Optional.empty();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = {
        "a key of the dynamic configuration, ttl=3 or postgresql.parameters.shared_buffers=256MB"
            + " for example;",
        "may be repeated. Goals follow suspicion and primary_race_backoff"
      })
  private Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "append the JSON lines there instead of printing them")
  private Optional<Path> json = Optional.empty();

  @Option(
      names = "--new-clusters",
      description =
          "use a new cluster for each run instead of waiting a minute between failovers; its JVMs"
              + " are cold")
  private boolean newClusters;

  @Option(
      names = "--switchovers",
      paramLabel = "N",
      description = "clients: switchovers under pgbench through PgBouncer (default: 10)")
  private int switchovers = 10;

  @Option(
      names = "--megabytes",
      paramLabel = "N",
      description =
          "backup: the size of the database; the disk needs six times that (default: 10240)")
  private int megabytes = 10_240;

  @Option(
      names = "--distribution",
      paramLabel = "DIR",
      description =
          "measure another build, such as deploy/target/matriarch of an older checkout; its AOT"
              + " cache is kept in DIR/../cache")
  private Optional<Path> distribution = Optional.empty();

  @Option(
      names = "--patroni",
      paramLabel = "DIR",
      description = "compare with the Patroni source in DIR (default: Debian's newest)")
  private Optional<Path> patroni = Optional.empty();

  @Mixin private BusyOptions busy = new BusyOptions();

  private Benchmark() {}

  public static void main(String[] words) {
    main(new Benchmark(), words);
  }

  @Override
  public Integer call() throws IOException {
    require("--runs", runs, 1, 1000);
    var problem = ClusterSettings.problem(set);
    if (problem.isPresent()) {
      throw wrong("--set " + problem.get());
    }
    distribution.ifPresent(this::select);
    patroni.ifPresent(this::selectPatroni);
    if (scenarios.contains(BACKUP)) {
      return measureBackup() ? 0 : 1;
    }
    if (scenarios.contains(BUSY)) {
      return measureBusy() ? 0 : 1;
    }
    if (scenarios.contains(CLIENTS)) {
      return measureClients() ? 0 : 1;
    }
    if (scenarios.contains(DRIVERS)) {
      return measureDrivers() ? 0 : 1;
    }
    if (scenarios.contains(FOOTPRINT)) {
      refuseSettings(FOOTPRINT);
      compare(
          FOOTPRINT,
          (product, count, results) -> Footprint.measure(product, count, busy.isSmall(), results));
      return 0;
    }
    if (scenarios.contains(THROUGHPUT)) {
      var plan = busy.isSmall() ? ThroughputBench.Plan.SMALL : ThroughputBench.Plan.FULL;
      compare(
          THROUGHPUT,
          (product, count, results) -> ThroughputBench.run(plan, product, count, set, results));
      return 0;
    }
    var chosen = chosen();
    var mode = mode();
    if (chosen.contains(Scenario.AGENT_RESTART)
        && (chosen.size() > 1 || mode != Mode.QUORUM || nodes != 3 || !set.isEmpty())) {
      throw wrong("--scenario agent-restart runs alone, without --mode, --nodes and --set");
    }
    require("--nodes", nodes, 3, 7);
    require("--freeze", freeze, 1, 600);
    require("--minutes", minutes, 1, 10_000);
    require("--scale", scale, 1, 1000);
    require("--writers", writers, 1, 50);
    require("--idle-sessions", idleSessions, 0, 5000);
    if (idleSessions > 0) {
      set.putIfAbsent("postgresql.parameters.max_connections", "" + (idleSessions + 100));
    }
    quiet.ifPresent(it -> require("--quiet", it, 1, 10_000));
    var bench =
        new Bench(
            mode,
            nodes,
            Duration.ofSeconds(freeze),
            Duration.ofMinutes(minutes),
            scale,
            writers,
            idleSessions,
            quiet,
            new Timeouts(
                seconds("suspicion", Timeouts.DEFAULT.suspicion()),
                seconds("primary_race_backoff", Timeouts.DEFAULT.backoff())),
            newClusters);
    var settings = mode.in(ClusterSettings.defaults()).with(set);
    try (var lines = lines()) {
      return measure(chosen, bench, settings, new JsonLines(lines)) ? 0 : 1;
    }
  }

  private void select(Path home) {
    if (!Files.isExecutable(home.resolve("bin/matriarch"))) {
      throw wrong("--distribution: %s has no bin/matriarch".formatted(home));
    }
    System.setProperty(Distribution.PROPERTY, home.toAbsolutePath().normalize().toString());
  }

  private void selectPatroni(Path source) {
    if (!Files.exists(source.resolve("patroni/version.py"))) {
      throw wrong("--patroni: %s has no patroni/version.py".formatted(source));
    }
    System.setProperty(PatroniMember.SOURCE, source.toAbsolutePath().toString());
  }

  /** Checks the options of a scenario that compares systems, and describes where it runs. */
  private String comparison(String scenario, Set<Product> systems) {
    if (scenarios.size() > 1 || mode() != Mode.QUORUM || nodes != 3) {
      throw wrong("--scenario %s runs alone, with three nodes in mode quorum".formatted(scenario));
    }
    var withPatroni = systems.contains(Product.PATRONI);
    if (withPatroni && !(PatroniMember.isPossible() && EtcdServers.isPossible())) {
      throw wrong("Patroni or etcd is not installed. Install both, or use --systems matriarch.");
    }
    return Machine.here().text() + (withPatroni ? ", Patroni " + PatroniMember.version() : "");
  }

  private boolean measureBackup() {
    require("--megabytes", megabytes, 50, 50_000);
    if (runs != 1) {
      throw wrong("--scenario backup measures once, without --runs");
    }
    var machine = comparison(BACKUP, Set.of(Product.MATRIARCH));
    var pgBackRest = OsProcess.require(List.of("pgbackrest", "version")).strip();
    try (var lines = lines()) {
      var figures = new BackupFigures(new JsonLines(lines));
      BackupBench.run(megabytes, set, figures);
      say("%n%s, %s%n%n%s".formatted(machine, pgBackRest, figures.table()));
      return figures.good();
    }
  }

  private boolean measureClients() {
    require("--switchovers", switchovers, 0, 10_000);
    var plan =
        new ClientsBench.Plan(
            busy.runs(this, runs),
            switchovers,
            set,
            seconds("suspicion", Timeouts.DEFAULT.suspicion()));
    var machine = comparison(CLIENTS, plan.runs().keySet());
    try (var lines = lines()) {
      var results = ClientsBench.run(plan, new JsonLines(lines));
      say("%n%s%n%n%s".formatted(machine, results.text()));
      return results.good();
    }
  }

  private void refuseSettings(String scenario) {
    if (!set.isEmpty()) {
      throw wrong(
          "--scenario %s measures the settings of matriarch init, without --set"
              .formatted(scenario));
    }
  }

  private boolean measureDrivers() {
    refuseSettings(DRIVERS);
    var counts = busy.runs(this, runs);
    var machine = comparison(DRIVERS, counts.keySet());
    try (var lines = lines()) {
      var results = new DriversResults(new JsonLines(lines));
      counts.forEach((product, count) -> DriversBench.run(product, count, results));
      say("%n%s%n%n%s".formatted(machine, results.text()));
      return results.missedGoals().isEmpty();
    }
  }

  private interface Measurement {
    void run(Product product, int runs, Comparison results);
  }

  private void compare(String scenario, Measurement measurement) {
    var counts = busy.runs(this, runs);
    var machine = comparison(scenario, counts.keySet());
    try (var lines = lines()) {
      var results = new Comparison(scenario, new JsonLines(lines));
      counts.forEach((product, count) -> measurement.run(product, count, results));
      say("%n%s%n%n%s".formatted(machine, results.table()));
    }
  }

  private boolean measureBusy() {
    var plan = busy.plan(this, runs, set);
    var machine = comparison(BUSY, plan.runs().keySet());
    try (var lines = lines()) {
      var results = BusyBench.run(plan, new JsonLines(lines));
      say("%n%s%n%s, loads of %d s%n".formatted(machine, plan.size(), plan.time().toSeconds()));
      say(results.table());
      results.failures().forEach(this::say);
      return results.good();
    }
  }

  private boolean measure(
      List<Scenario> chosen, Bench bench, ClusterSettings settings, JsonLines lines) {
    var machine = Machine.here();
    lines.header(machine, bench, settings);
    var before = Machine.load();
    var results = new Results(bench.mode(), bench.timeouts());
    try (var session = new Session(bench, settings)) {
      // Interleave the scenarios, so that others use the minute that one must wait between runs.
      var due = new ArrayList<>(chosen);
      for (var number = 1; number <= runs; number++) {
        for (var scenario : List.copyOf(due)) {
          var run = session.run(scenario, number);
          lines.run(run);
          results.add(run);
          if (run.outcome() instanceof Outcome.NotSupported
              || scenario == Scenario.PGBENCH_SOAK
              || scenario == Scenario.IDLE) {
            due.remove(scenario);
          }
        }
      }
    }
    var out = out();
    out.println();
    out.println(machine.text());
    out.printf(
        "mode %s, %d nodes, %s; load before %s, after %s%n%n",
        bench.mode().option(), bench.nodes(), describe(settings), before, Machine.load());
    out.printf("%s%n%n", results.work());
    out.println(results.table());
    results
        .phases()
        .ifPresent(
            it -> out.printf("%nPhases as the new primary tells them, medians in ms:%n%n%s%n", it));
    results.notes().forEach(note -> out.printf("%n%s%n", note));
    return results.good();
  }

  private static String describe(ClusterSettings settings) {
    var all = new LinkedHashMap<>(settings.dynamic());
    all.remove("synchronous_mode");
    all.putAll(settings.parameters());
    return all.isEmpty() ? "default settings" : "settings " + all;
  }

  private List<Scenario> chosen() {
    return scenarios.stream()
        .flatMap(name ->
            name.equals(ALL)
                ? Stream.of(Scenario.values()).filter(Scenario::isFault)
                : Stream.of(scenario(name)))
        .distinct()
        .toList();
  }

  private Scenario scenario(String name) {
    return Stream.of(Scenario.values())
        .filter(it -> it.option().equals(name))
        .findFirst()
        .orElseThrow(() -> unknown("--scenario", name, new Scenarios()));
  }

  private Duration seconds(String key, Duration unset) {
    var text = set.get(key);
    if (text == null) {
      return unset;
    }
    if (!text.matches("[0-9]{1,6}([.][0-9]+)?")) {
      throw wrong("--set %s: '%s' is not a number of seconds, such as 0.5".formatted(key, text));
    }
    return Duration.ofMillis(Math.round(Double.parseDouble(text) * 1000));
  }

  private Mode mode() {
    return choose("--mode", modeName, List.of(Mode.QUORUM, Mode.ON, Mode.OFF));
  }

  private PrintStream lines() {
    try {
      return json.isPresent()
          ? new PrintStream(
              Files.newOutputStream(
                  json.get(), StandardOpenOption.CREATE, StandardOpenOption.APPEND),
              true,
              StandardCharsets.UTF_8)
          : System.out;
    } catch (IOException e) {
      throw wrong("--json: cannot write %s: %s".formatted(json.get(), e.getMessage()));
    }
  }
}
