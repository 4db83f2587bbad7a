package dev.matriarch.multijvm.bench.result;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.report.Summary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** All runs, and the table of them in Markdown. */
public final class Results {
  private static final List<String> HEADS =
      List.of("scenario", "figure", "n", "median", "worst", "goal", "");

  private static final String FAILED = "failed: ";

  private final Mode mode;
  private final Timeouts timeouts;
  private final List<Run> runs = new ArrayList<>();

  public Results(Mode mode, Timeouts timeouts) {
    this.mode = mode;
    this.timeouts = timeouts;
  }

  public void add(Run run) {
    runs.add(run);
  }

  /** No run failed, and no goal was missed. */
  public boolean good() {
    return runs.stream().noneMatch(it -> it.outcome() instanceof Outcome.Failed)
        && Stream.of(Scenario.values())
            .allMatch(scenario ->
                measured(scenario).isEmpty()
                    || scenario.figures().stream().noneMatch(figure -> misses(scenario, figure)));
  }

  /** Summarizes the CPU speed measured before each run. */
  public String work() {
    var all = runs.stream().mapToDouble(Run::workMs).sorted().toArray();
    return "a fixed piece of work took %.0f ms before the runs, median; %.0f to %.0f"
        .formatted(all[all.length / 2], all[0], all[all.length - 1]);
  }

  private List<Outcome.Measured> measured(Scenario scenario) {
    return runs.stream()
        .filter(it -> it.scenario() == scenario)
        .map(Run::outcome)
        .filter(Outcome.Measured.class::isInstance)
        .map(Outcome.Measured.class::cast)
        .toList();
  }

  private Optional<Summary> summary(Scenario scenario, Figure figure) {
    return Summary.of(
        measured(scenario).stream()
            .flatMap(it -> Optional.ofNullable(it.figures().get(figure)).stream())
            .toList(),
        figure.order());
  }

  /** Whether a goal is missed. A figure that is absent from any run counts as a miss. */
  boolean misses(Scenario scenario, Figure figure) {
    var goal = Goals.of(scenario, mode, timeouts, figure);
    var summary = summary(scenario, figure);
    return goal.isPresent()
        && (summary.filter(it -> it.count() == measured(scenario).size()).isEmpty()
            || goal.get().isMissedBy(summary.get()));
  }

  public String table() {
    var rows = new ArrayList<List<String>>();
    for (var scenario : Scenario.values()) {
      if (!measured(scenario).isEmpty()) {
        scenario.figures().forEach(figure -> rows.add(row(scenario, figure)));
      }
      notMeasured(scenario).ifPresent(rows::add);
    }
    return Markdown.table(HEADS, rows);
  }

  /** The table of each failover phase's median, in milliseconds; empty if none was reported. */
  public Optional<String> phases() {
    var names =
        Stream.of(Scenario.values())
            .flatMap(it -> measured(it).stream())
            .flatMap(it -> it.phases().keySet().stream())
            .distinct()
            .toList();
    var rows =
        Stream.of(Scenario.values())
            .filter(it -> measured(it).stream().anyMatch(run -> !run.phases().isEmpty()))
            .map(scenario ->
                Stream.concat(
                        Stream.of(scenario.option()),
                        names.stream().map(name -> phase(scenario, name)))
                    .toList())
            .toList();
    var heads =
        Stream.concat(Stream.of("scenario"), names.stream().map(it -> it.replace('_', ' ')))
            .toList();
    return rows.isEmpty() ? Optional.empty() : Optional.of(Markdown.table(heads, rows));
  }

  private String phase(Scenario scenario, String name) {
    var told =
        measured(scenario).stream()
            .flatMap(it -> Optional.ofNullable(it.phases().get(name)).stream())
            .toList();
    return Summary.of(told, Comparator.naturalOrder())
        .map(it -> String.format(Locale.ROOT, "%.0f", it.median()))
        .orElse("");
  }

  private List<String> row(Scenario scenario, Figure figure) {
    var all = measured(scenario).size();
    var summary = summary(scenario, figure);
    var count = summary.map(Summary::count).orElse(0);
    var goal = Goals.of(scenario, mode, timeouts, figure);
    return List.of(
        scenario.option(),
        figure.text(),
        count == all ? Integer.toString(all) : "%d of %d".formatted(count, all),
        summary.map(it -> number(it.median(), figure)).orElse("never"),
        count == all ? summary.map(it -> number(it.worst(), figure)).orElse("never") : "never",
        goal.map(it -> text(it, figure)).orElse(""),
        goal.isEmpty() ? "" : misses(scenario, figure) ? "**missed**" : "ok");
  }

  private static String text(Goals.Limit goal, Figure figure) {
    return goal.median() == goal.worst()
        ? "≤ " + number(goal.worst(), figure)
        : "≤ %s, ≤ %s".formatted(number(goal.median(), figure), number(goal.worst(), figure));
  }

  private static String number(double value, Figure figure) {
    return String.format(Locale.ROOT, "%.0f %s", value, figure.unit()).strip();
  }

  /** The row for runs without figures. The reasons appear below the table. */
  private Optional<List<String>> notMeasured(Scenario scenario) {
    var whys = whys(scenario);
    var failed = whys.stream().anyMatch(it -> it.startsWith(FAILED));
    return whys.isEmpty()
        ? Optional.empty()
        : Optional.of(
            List.of(
                scenario.option(),
                failed ? "failed, see below" : "not supported, see below",
                Integer.toString(whys.size()),
                "",
                "",
                "",
                failed ? "**failed**" : ""));
  }

  /** Why runs gave no figures, a line each; may be empty. */
  public List<String> notes() {
    return Stream.of(Scenario.values())
        .flatMap(
            scenario -> whys(scenario).stream().distinct().map(it -> scenario.option() + ": " + it))
        .toList();
  }

  private List<String> whys(Scenario scenario) {
    return runs.stream()
        .filter(it -> it.scenario() == scenario)
        .flatMap(it -> why(it.outcome()).stream())
        .toList();
  }

  private static Optional<String> why(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Measured _ -> Optional.empty();
      case Outcome.NotSupported(var why) -> Optional.of("not supported: " + firstLine(why));
      case Outcome.Failed(var why) -> Optional.of(FAILED + firstLine(why));
    };
  }

  public static String firstLine(String text) {
    return text.lines().findFirst().orElse("");
  }
}
