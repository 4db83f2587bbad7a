package dev.matriarch.multijvm.bench.drivers;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.JsonLines;
import dev.matriarch.multijvm.bench.result.Markdown;
import dev.matriarch.multijvm.drivers.Driver;
import dev.matriarch.multijvm.drivers.Experience;
import dev.matriarch.multijvm.report.Summary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** All runs of the scenario: a JSON line for each figure, and tables of the medians. */
public final class DriversResults {
  /**
   * What the applications got in one event.
   *
   * @param faultyRows those that are lost, duplicated or in the wrong table
   */
  record Run(
      Product product,
      Event event,
      int number,
      List<Experience> experiences,
      List<String> faultyRows) {}

  private final JsonLines lines;
  private final List<Run> runs = new ArrayList<>();
  private final List<RouteCost.Rate> rates = new ArrayList<>();

  public DriversResults(JsonLines lines) {
    this.lines = lines;
  }

  void add(Run run) {
    runs.add(run);
    for (var experience : run.experiences()) {
      var line = line("driver", run.product());
      line.put("event", run.event().option());
      line.put("run", run.number());
      line.put("driver", experience.application().driver().option());
      line.put("pause_ms", experience.pause().toMillis());
      line.put("errors", experience.errors().size());
      line.put("refused", experience.refusals().size());
      line.put("lost", run.faultyRows().size());
      lines.print(line);
    }
  }

  void add(RouteCost.Rate rate) {
    rates.add(rate);
    var line = line("rate", Product.MATRIARCH);
    line.put("target", rate.target().option());
    line.put("workload", rate.workload().option());
    line.put("per_second", rate.perSecond());
    lines.print(line);
  }

  private static Map<String, Object> line(String kind, Product product) {
    var line = new LinkedHashMap<String, Object>();
    line.put("kind", kind);
    line.put("scenario", "drivers");
    line.put("system", product.option());
    return line;
  }

  /** The goals that Matriarch has missed, each as a sentence. */
  public List<String> missedGoals() {
    var missed = new ArrayList<String>();
    for (var event : Event.values()) {
      var own = of(Product.MATRIARCH, event);
      if (own.isEmpty()) {
        continue;
      }
      for (var driver : Driver.values()) {
        var subject = "%s, %s: ".formatted(event.option(), driver.option());
        var pause = pause(own, driver);
        pauseGoal(event)
            .filter(goal -> pause > goal)
            .map(goal -> "the median pause is %d ms, above %d ms".formatted(pause, goal))
            .ifPresent(it -> missed.add(subject + it));
        experiences(own, driver)
            .filter(it -> hasTooManyErrors(event, it))
            .findFirst()
            .ifPresent(it -> missed.add(subject + it.errors()));
      }
      own.forEach(it -> missed.addAll(it.faultyRows()));
    }
    return missed;
  }

  /** In milliseconds. */
  private static Optional<Integer> pauseGoal(Event event) {
    return switch (event) {
      case DEAD_STANDBY -> Optional.of(100);
      case DEAD_LEADER, DEAD_LEADER_AFTER_MEMBER_CHANGE -> Optional.of(3000);
      case AGENT_RESTART, SWITCHOVER -> Optional.empty();
    };
  }

  private static boolean hasTooManyErrors(Event event, Experience experience) {
    return switch (event) {
      case DEAD_STANDBY, AGENT_RESTART -> !experience.errors().isEmpty();
      case SWITCHOVER -> !experience.onlyLostItsConnections();
      case DEAD_LEADER, DEAD_LEADER_AFTER_MEMBER_CHANGE -> false;
    };
  }

  public String text() {
    var parts = new ArrayList<String>();
    parts.add("The longest pause in milliseconds, and the errors; medians:");
    parts.add(pauses());
    if (!rates.isEmpty()) {
      parts.add("Transactions per second; medians:");
      parts.add(throughput());
    }
    missedGoals().forEach(it -> parts.add("Missed: " + it));
    return String.join("\n\n", parts);
  }

  private String pauses() {
    var heads = new ArrayList<>(List.of("driver"));
    var columns = new ArrayList<List<Run>>();
    for (var product : Product.values()) {
      for (var event : Event.values()) {
        if (!of(product, event).isEmpty()) {
          heads.add("%s, %s".formatted(product.option(), event.option()));
          columns.add(of(product, event));
        }
      }
    }
    return Markdown.table(
        heads,
        Stream.of(Driver.values())
            .map(driver -> row(driver.option(), columns.stream().map(it -> cell(it, driver))))
            .toList());
  }

  private static String cell(List<Run> runs, Driver driver) {
    var errors = median(experiences(runs, driver).map(it -> it.errors().size()));
    return "%d (%d)".formatted(pause(runs, driver), Math.round(errors));
  }

  private String throughput() {
    var workloads = List.of(RouteCost.Workload.values());
    return Markdown.table(
        row("target", workloads.stream().map(RouteCost.Workload::option)),
        Stream.of(RouteCost.Target.values())
            .map(target -> row(target.option(), workloads.stream().map(it -> rate(target, it))))
            .toList());
  }

  private String rate(RouteCost.Target target, RouteCost.Workload workload) {
    var own = rates.stream().filter(it -> it.target() == target && it.workload() == workload);
    return String.format(Locale.ROOT, "%.0f", median(own.map(RouteCost.Rate::perSecond)));
  }

  private static List<String> row(String head, Stream<String> cells) {
    return Stream.concat(Stream.of(head), cells).toList();
  }

  private List<Run> of(Product product, Event event) {
    return runs.stream().filter(it -> it.product() == product && it.event() == event).toList();
  }

  private static Stream<Experience> experiences(List<Run> runs, Driver driver) {
    return runs.stream()
        .flatMap(it -> it.experiences().stream())
        .filter(it -> it.application().driver() == driver);
  }

  private static long pause(List<Run> runs, Driver driver) {
    return Math.round(median(experiences(runs, driver).map(it -> it.pause().toMillis())));
  }

  private static double median(Stream<? extends Number> values) {
    return Summary.of(values.map(Number::doubleValue).toList(), Comparator.naturalOrder())
        .orElseThrow()
        .median();
  }
}
