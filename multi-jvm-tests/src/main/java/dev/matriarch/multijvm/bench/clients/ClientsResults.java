package dev.matriarch.multijvm.bench.clients;

import dev.matriarch.multijvm.bench.busy.Product;
import dev.matriarch.multijvm.bench.result.Markdown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** All runs of the scenario, and their tables. The goals apply to Matriarch only. */
public final class ClientsResults {
  private static final Duration SLOWEST_GOAL = Duration.ofMillis(600);

  /**
   * What the writer on one route saw of one event.
   *
   * @param pause the longest time without a commit
   * @param errors failed inserts and logins
   */
  record Seen(Route route, Duration pause, int errors, int lostRows) {}

  record Run(Product product, Event event, List<Seen> routes, Optional<AddressMove> address) {}

  /** A series of switchovers under pgbench. */
  record Series(int switchovers, long transactions, int failed, Duration slowest, long lostRows) {
    Series plus(Series other) {
      return new Series(
          switchovers + other.switchovers,
          transactions + other.transactions,
          failed + other.failed,
          slowest.compareTo(other.slowest) > 0 ? slowest : other.slowest,
          lostRows + other.lostRows);
    }

    boolean meetsGoal() {
      return failed == 0 && lostRows == 0 && slowest.compareTo(SLOWEST_GOAL) <= 0;
    }
  }

  private final List<Run> runs = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private Series series = new Series(0, 0, 0, Duration.ZERO, 0);

  void add(Run run) {
    runs.add(run);
  }

  void add(Series more) {
    series = series.plus(more);
  }

  void addFailure(String message) {
    failures.add(message);
  }

  /** Whether every run was measured and Matriarch met all goals. */
  public boolean good() {
    return failures.isEmpty() && series.meetsGoal() && missed().findAny().isEmpty();
  }

  private Stream<String> missed() {
    return runs.stream()
        .filter(it -> it.product() == Product.MATRIARCH)
        .flatMap(ClientsResults::missed)
        .distinct();
  }

  private static Stream<String> missed(Run run) {
    var missed = new ArrayList<String>();
    for (var seen : run.routes()) {
      if (seen.lostRows() > 0) {
        missed.add("rows lost through " + seen.route().option());
      }
      if (seen.route() == Route.PGBOUNCER && run.event() != Event.DEAD_HOST && seen.errors() > 0) {
        missed.add("errors through PgBouncer");
      }
    }
    if (run.address().filter(AddressMove::onTwoHosts).isPresent()) {
      missed.add("the address was on two hosts");
    }
    return missed.stream().map(it -> "goal missed in %s: %s".formatted(run.event().option(), it));
  }

  public String text() {
    var writes = new ArrayList<List<String>>();
    var moves = new ArrayList<List<String>>();
    for (var event : Event.values()) {
      for (var route : Route.values()) {
        Stream.of(Product.values())
            .forEach(it -> writesRow(event, route, it).ifPresent(writes::add));
      }
      Stream.of(Product.values()).forEach(it -> addressRow(event, it).ifPresent(moves::add));
    }
    var parts = new ArrayList<String>();
    parts.add(
        Markdown.table(
            List.of(
                "event",
                "route",
                "system",
                "runs",
                "pause in ms, median / worst",
                "errors, median / worst",
                "rows lost"),
            writes));
    if (!moves.isEmpty()) {
      parts.add(
          Markdown.table(
              List.of("event", "system", "address absent in ms, median / worst", "on two hosts"),
              moves));
    }
    if (series.switchovers() > 0) {
      parts.add(
          "%d switchovers under pgbench through PgBouncer: %d transactions, %d failed, %d lost, the slowest %d ms (goal: none failed or lost, at most %d ms): %s"
              .formatted(
                  series.switchovers(),
                  series.transactions(),
                  series.failed(),
                  series.lostRows(),
                  series.slowest().toMillis(),
                  SLOWEST_GOAL.toMillis(),
                  series.meetsGoal() ? "ok" : "**missed**"));
    }
    missed().forEach(parts::add);
    parts.addAll(failures);
    return String.join("\n\n", parts);
  }

  private Stream<Run> of(Event event, Product product) {
    return runs.stream().filter(it -> it.event() == event && it.product() == product);
  }

  private Optional<List<String>> writesRow(Event event, Route route, Product product) {
    var seen =
        of(event, product)
            .flatMap(it -> it.routes().stream())
            .filter(it -> it.route() == route)
            .toList();
    return seen.isEmpty()
        ? Optional.empty()
        : Optional.of(
            List.of(
                event.option(),
                route.option(),
                product.option(),
                "" + seen.size(),
                spread(seen, it -> it.pause().toMillis()),
                spread(seen, Seen::errors),
                "" + seen.stream().mapToInt(Seen::lostRows).sum()));
  }

  private Optional<List<String>> addressRow(Event event, Product product) {
    var moves = of(event, product).flatMap(it -> it.address().stream()).toList();
    var twice = moves.stream().filter(AddressMove::onTwoHosts).count();
    return moves.isEmpty()
        ? Optional.empty()
        : Optional.of(
            List.of(
                event.option(),
                product.option(),
                spread(moves, it -> it.absent().toMillis()),
                "%d of %d".formatted(twice, moves.size())));
  }

  private static <T> String spread(List<T> all, ToLongFunction<T> figure) {
    var sorted = all.stream().mapToLong(figure).sorted().toArray();
    var median = (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2] + 1) / 2;
    return "%d / %d".formatted(median, sorted[sorted.length - 1]);
  }
}
