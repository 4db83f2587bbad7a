package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.report.AgentRoles;
import dev.matriarch.multijvm.report.Recoveries;
import dev.matriarch.multijvm.report.Report;
import dev.matriarch.multijvm.report.RoundReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** One chaos run, from the creation of the cluster to its shutdown. */
public final class ChaosRun {
  /** After this time the history is checked and a new one begins. */
  private static final Duration EPOCH = Duration.ofMinutes(10);

  private static final DateTimeFormatter STAMP = DateTimeFormatter.ofPattern("MMdd-HHmmss");

  /**
   * The result of a run.
   *
   * @param problems empty if the run passed
   * @param folder the report's directory
   */
  public record Result(List<String> problems, int rounds, String table, Path folder) {
    public Result {
      problems = List.copyOf(problems);
    }

    public boolean isClean() {
      return problems.isEmpty();
    }
  }

  private final Settings settings;
  private final Consumer<String> say;
  private final Report report;
  private final List<RoundReport> rounds = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private Optional<Epoch> epoch = Optional.empty();
  private int next;
  private int lost;

  private ChaosRun(Settings settings, Report report, Consumer<String> say) {
    this.settings = settings;
    this.report = report;
    this.say = say;
    this.next = settings.first();
  }

  /**
   * Performs a run.
   *
   * @param parent where the report's directory is created
   * @param say receives one line per round
   */
  public static Result run(Settings settings, Path parent, Consumer<String> say)
      throws IOException {
    var name =
        "%s-%s".formatted(settings.name(), LocalDateTime.now(ZoneId.systemDefault()).format(STAMP));
    var run = new ChaosRun(settings, new Report(parent.resolve(name)), say);
    run.onCluster(name);
    return run.finished();
  }

  private void onCluster(String name) throws IOException {
    var members = settings.members();
    try (var cluster =
            TestCluster.onVirtualNetwork(
                "chaos-" + name, members.all(), settings.cluster(), members.witnesses());
        var roles = new AgentRoles(cluster)) {
      try {
        var injector = Injector.of(cluster, settings.kinds(), roles::primary);
        // Set early, so that a report is written even if the cluster never forms.
        epoch = Optional.of(new Epoch(settings, cluster, injector, say));
        RoundRun.form(cluster, new ClusterHealth(cluster, settings.mode()));
        runEpochs(cluster, injector, roles);
        if (problems.isEmpty()) {
          problems.addAll(new Leftovers(cluster).afterStop());
        }
      } catch (AssertionError | RuntimeException e) {
        problems.add(text(e));
      }
      cluster.refusal().ifPresent(problems::add);
      if (!problems.isEmpty()) {
        explain(cluster, roles);
      }
    } catch (AssertionError e) {
      // Closing the cluster reports a refusal again, which must not hide the other problems.
      if (!problems.contains(e.getMessage())) {
        problems.add(text(e));
      }
    }
  }

  private void runEpochs(TestCluster cluster, Injector injector, AgentRoles roles)
      throws IOException {
    var end = System.nanoTime() + settings.time().toNanos();
    // Capped to avoid an overflow.
    var last = settings.first() - 1 + Math.min(settings.rounds(), 1_000_000_000);
    for (var number = 1; problems.isEmpty() && next <= last && System.nanoTime() < end; number++) {
      var current = new Epoch(settings, cluster, injector, say);
      epoch = Optional.of(current);
      try {
        next = current.run(next, last, Math.min(end, System.nanoTime() + EPOCH.toNanos()));
      } catch (AssertionError | RuntimeException e) {
        // The history so far is still checked, because it may reveal the cause.
        problems.add(text(e));
      }
      rounds.addAll(current.rounds());
      current.rounds().forEach(it -> it.problem().ifPresent(problems::add));
      var verdict = current.verdict();
      verdict.violations().forEach(it -> problems.add(it.toString()));
      lost += verdict.lost();
      if (problems.isEmpty()) {
        problems.addAll(new Leftovers(cluster).inWholeCluster());
      }
      report.timeline(current.episode(), cluster, roles, settings.name(), number);
    }
  }

  /** Describes an exception for the list of problems. */
  static String text(Throwable failure) {
    var cause = failure.getCause();
    return cause == null ? failure.toString() : "%s: %s".formatted(failure, cause);
  }

  /** The command that repeats the rounds up to {@code last} on the same major version. */
  static String replay(Settings settings, int last) {
    var major = PostgresPrograms.usual().version().replaceFirst("[.].*", "");
    return settings.replay(last) + " --postgresql " + major;
  }

  private void explain(TestCluster cluster, AgentRoles roles) throws IOException {
    var replay = replay(settings, rounds.isEmpty() ? next : rounds.getLast().number());
    report.text("problems.txt", String.join(System.lineSeparator(), problems));
    report.text("replay.txt", replay);
    if (epoch.isPresent()) {
      try {
        report.episode(epoch.get().episode(), cluster, roles, replay);
      } catch (UncheckedIOException e) {
        problems.add("the report is not complete: " + e.getMessage());
      }
    }
  }

  private Result finished() throws IOException {
    var lines = new ArrayList<>(rounds.stream().map(RoundReport::text).toList());
    if (problems.isEmpty()) {
      var losses = "failovers have lost %d acknowledged rows".formatted(lost);
      say.accept(losses);
      lines.add(losses);
    }
    report.text("rounds.txt", String.join(System.lineSeparator(), lines));
    report.recoveries(settings.name(), rounds);
    return new Result(problems, rounds.size(), Recoveries.of(rounds).table(), report.folder());
  }
}
