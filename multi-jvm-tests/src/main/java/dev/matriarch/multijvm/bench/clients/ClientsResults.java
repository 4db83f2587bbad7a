package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.Markdown;
import dev.matriarch.multijvm.report.Summary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** All runs of the scenario, and their tables. The goals apply to Matriarch only. */
public final class ClientsResults {
  /**
   * What the writer on one route saw of one event.
   *
   * @param pause the longest time without a commit
   * @param errors failed inserts and logins
   */
  record Seen(Route route, Duration pause, int errors, int lostRows) {}

  record Run(Product product, Event event, List<Seen> routes, Optional<AddressMove> address) {}

  /** A series of switchovers under pgbench. */
  record Series(int switchovers, long transactions, int failed, Duration slowest, long lostRows) {}

  /** An upper limit for a figure. */
  private record Goal(String what, long limit, long measured) {
    boolean isMet() {
      return measured <= limit;
    }

    List<String> row() {
      return List.of(what, "" + limit, measured + (isMet() ? "" : " (missed)"));
    }
  }

  private final Duration suspicion;
  private final List<Run> runs = new ArrayList<>();
  private final List<Series> series = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  ClientsResults(Duration suspicion) {
    this.suspicion = suspicion;
  }

  void add(Run run) {
    runs.add(run);
  }

  void add(Series more) {
    series.add(more);
  }

  void addFailure(String message) {
    failures.add(message);
  }

  /** Whether every run was measured and Matriarch met all goals. */
  public boolean good() {
    return failures.isEmpty() && goals().stream().allMatch(Goal::isMet);
  }

  private List<Goal> goals() {
    var goals = new ArrayList<Goal>();
    if (!series.isEmpty()) {
      var what =
          "%d switchovers under pgbench, %d transactions: "
              .formatted(total(Series::switchovers), total(Series::transactions));
      var slowest = series.stream().mapToLong(it -> it.slowest().toMillis()).max().orElseThrow();
      goals.add(new Goal(what + "failed or lost", 0, total(it -> it.failed() + it.lostRows())));
      goals.add(new Goal(what + "the slowest, in ms", 600, slowest));
    }
    var own = runs.stream().filter(it -> it.product() == Product.MATRIARCH).toList();
    if (own.isEmpty()) {
      return goals;
    }
    var planned = own.stream().filter(it -> it.event() != Event.DEAD_HOST).toList();
    var errors = seen(planned, Route.PGBOUNCER).mapToLong(Seen::errors).sum();
    var lost = own.stream().flatMap(it -> it.routes().stream()).mapToLong(Seen::lostRows).sum();
    var twice = moves(own).filter(AddressMove::onTwoHosts).count();
    goals.add(new Goal("errors through PgBouncer in planned work", 0, errors));
    goals.add(new Goal("acknowledged rows lost", 0, lost));
    goals.add(new Goal("events with the virtual IP on two hosts", 0, twice));
    pauses(of(Event.LONG_TRANSACTION, Product.MATRIARCH), Route.PGBOUNCER)
        .map(it ->
            new Goal(
                "long transaction: worst pause through PgBouncer, in ms",
                1200,
                Math.round(it.worst())))
        .ifPresent(goals::add);
    var dead = of(Event.DEAD_HOST, Product.MATRIARCH);
    var detection = suspicion.toMillis();
    for (var route : List.of(Route.HAPROXY, Route.PGBOUNCER)) {
      median("dead host: median pause through " + route.title, detection + 700, pauses(dead, route))
          .ifPresent(goals::add);
    }
    median("dead host: median time without the virtual IP", detection + 900, absences(dead))
        .ifPresent(goals::add);
    median(
            "switchover: median time without the virtual IP",
            400,
            absences(of(Event.SWITCHOVER, Product.MATRIARCH)))
        .ifPresent(goals::add);
    return goals;
  }

  private static Optional<Goal> median(String what, long limit, Optional<Summary> millis) {
    return millis.map(it -> new Goal(what + ", in ms", limit, Math.round(it.median())));
  }

  private long total(ToLongFunction<Series> figure) {
    return series.stream().mapToLong(figure).sum();
  }

  /** The tables of docs/reference/benchmarks.md. */
  public String text() {
    var pauses = new LinkedHashMap<String, Function<List<Run>, Optional<Summary>>>();
    var errors = new LinkedHashMap<String, Function<List<Run>, Optional<Summary>>>();
    for (var route : Route.values()) {
      pauses.put(route.title, it -> pauses(it, route));
      errors.put(route.title, it -> summary(seen(it, route).mapToLong(Seen::errors)));
    }
    pauses.put("time for which no host has the virtual IP", ClientsResults::absences);
    var parts = new ArrayList<String>();
    parts.add("The longest pause in milliseconds, median / worst:");
    parts.add(table(pauses));
    parts.add("Errors, median / worst:");
    parts.add(table(errors));
    var goals = goals().stream().map(Goal::row).toList();
    if (!goals.isEmpty()) {
      parts.add(Markdown.table(List.of("goal", "at most", "measured"), goals));
    }
    parts.addAll(failures);
    return String.join("\n\n", parts);
  }

  /** One row for each figure, and one column for each event and system that was measured. */
  private String table(Map<String, Function<List<Run>, Optional<Summary>>> figures) {
    var heads = new ArrayList<>(List.of("route"));
    var columns = new ArrayList<List<Run>>();
    for (var event : Event.values()) {
      for (var product : Product.values()) {
        if (!of(event, product).isEmpty()) {
          heads.add(
              event.option().replace('-', ' ')
                  + (product == Product.PATRONI ? " with Patroni" : ""));
          columns.add(of(event, product));
        }
      }
    }
    var rows = new ArrayList<List<String>>();
    figures.forEach((title, figure) -> {
      var cells = columns.stream().map(figure).map(it -> it.map(ClientsResults::cell).orElse(""));
      rows.add(Stream.concat(Stream.of(title), cells).toList());
    });
    return Markdown.table(heads, rows);
  }

  private static String cell(Summary summary) {
    return Math.round(summary.median())
        + (summary.count() > 1 ? " / " + Math.round(summary.worst()) : "");
  }

  private List<Run> of(Event event, Product product) {
    return runs.stream().filter(it -> it.event() == event && it.product() == product).toList();
  }

  private static Stream<Seen> seen(List<Run> runs, Route route) {
    return runs.stream().flatMap(it -> it.routes().stream()).filter(it -> it.route() == route);
  }

  private static Stream<AddressMove> moves(List<Run> runs) {
    return runs.stream().flatMap(it -> it.address().stream());
  }

  private static Optional<Summary> pauses(List<Run> runs, Route route) {
    return summary(seen(runs, route).mapToLong(it -> it.pause().toMillis()));
  }

  private static Optional<Summary> absences(List<Run> runs) {
    return summary(moves(runs).mapToLong(it -> it.absent().toMillis()));
  }

  private static Optional<Summary> summary(LongStream values) {
    return Summary.of(values.asDoubleStream().boxed().toList(), Comparator.naturalOrder());
  }
}
