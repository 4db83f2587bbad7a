package dev.matriarch.app.simulate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.simulator.mark.Marks;
import dev.matriarch.simulator.mark.RunReport;
import dev.matriarch.simulator.mark.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Simulates consecutive seeds, optionally on several threads. */
final class SeedBatch {
  private static final long PROGRESS_EVERY_NS = 10_000_000_000L;

  /**
   * The seeds to simulate.
   *
   * @param first the first seed
   * @param maxSeeds the maximum number of seeds
   * @param limit no further run begins after this time
   */
  record Plan(
      long first,
      int maxSeeds,
      Optional<Duration> limit,
      Simulated cluster,
      int jobs,
      boolean stopsAtFailure) {}

  /**
   * The totals of all runs.
   *
   * @param runs the number of runs
   * @param notRecovered the runs that failed in a way that does not count as detecting the disabled
   *     rule
   * @param small the times of the three-member clusters alone
   * @param failures the reports of the failed seeds, lowest first
   */
  record Result(
      Simulated cluster,
      int runs,
      int notRecovered,
      long virtualMs,
      long wallNs,
      Marks marks,
      Share small,
      List<RunReport> failures) {

    String render() {
      var minutes = virtualMs / 60_000.0;
      var seconds = wallNs / 1e9;
      var speed =
          "%d seeds, %.1f cluster-minutes in %.1f s: %.0f cluster-minutes per second%s"
              .formatted(runs, minutes, seconds, minutes / seconds, small.render());
      var unwell = notRecovered == 0 ? "" : "\n%d runs did not recover".formatted(notRecovered);
      var features =
          cluster.features().stream()
              .map(it -> it.text() + " " + marks.runsWith(it))
              .collect(Collectors.joining(", "));
      return speed
          + "\nreached: "
          + text(cluster, marks)
          + "\nruns by feature: "
          + features
          + unwell;
    }

    /** The required situations that no run reached. */
    List<String> missed() {
      return cluster.situations().stream()
          .filter(it -> !it.isRare() && marks.count(it) == 0)
          .map(SeedBatch::words)
          .toList();
    }
  }

  /** The simulated time and the real time of a subset of the runs. */
  record Share(long virtualMs, long busyNs) {
    Share with(RunReport report, long ns) {
      return new Share(virtualMs + report.virtualMs(), busyNs + ns);
    }

    String render() {
      return busyNs == 0
          ? ""
          : "; three-member clusters: %.0f per CPU"
              .formatted(virtualMs / 60_000.0 / (busyNs / 1e9));
    }
  }

  private final Plan plan;
  private final Consumer<String> progress;
  private final LongSupplier clockNs;
  private final long beganNs;

  @GuardedBy("this")
  private final Marks marks = new Marks();

  @GuardedBy("this")
  private int started;

  @GuardedBy("this")
  private int completed;

  @GuardedBy("this")
  private int notRecovered;

  @GuardedBy("this")
  private long virtualMs;

  @GuardedBy("this")
  private Share small = new Share(0, 0);

  @GuardedBy("this")
  private long progressNs;

  @GuardedBy("this")
  private final SortedMap<Long, RunReport> failures = new TreeMap<>();

  /**
   * @param progress gets a line each ten seconds
   */
  SeedBatch(Plan plan, LongSupplier clockNs, Consumer<String> progress) {
    this.plan = plan;
    this.progress = progress;
    this.clockNs = clockNs;
    beganNs = clockNs.getAsLong();
    progressNs = beganNs;
  }

  Result run() throws InterruptedException {
    try (var threads = Executors.newFixedThreadPool(plan.jobs())) {
      var running =
          IntStream.range(0, plan.jobs()).mapToObj(_ -> threads.submit(this::runSeeds)).toList();
      for (var one : running) {
        await(one);
      }
    }
    synchronized (this) {
      var wallNs = Math.max(1, clockNs.getAsLong() - beganNs);
      return new Result(
          plan.cluster(),
          completed,
          notRecovered,
          virtualMs,
          wallNs,
          marks,
          small,
          List.copyOf(failures.values()));
    }
  }

  private static void await(Future<?> one) throws InterruptedException {
    try {
      one.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a simulation run crashed", e.getCause());
    }
  }

  private void runSeeds() {
    for (var seed = next(); seed.isPresent(); seed = next()) {
      var began = clockNs.getAsLong();
      var report = plan.cluster().walk(seed.get(), Optional.empty());
      add(report, clockNs.getAsLong() - began);
    }
  }

  /**
   * Hands out seeds in order, so the lowest failing seed does not depend on the number of threads.
   */
  private synchronized Optional<Long> next() {
    var elapsed = Duration.ofNanos(clockNs.getAsLong() - beganNs);
    var isOver = started > 0 && plan.limit().filter(it -> elapsed.compareTo(it) >= 0).isPresent();
    return isOver || started == plan.maxSeeds() || (plan.stopsAtFailure() && !failures.isEmpty())
        ? Optional.empty()
        : Optional.of(plan.first() + started++);
  }

  private synchronized void add(RunReport report, long busyNs) {
    completed++;
    small = report.nodes() == 3 ? small.with(report, busyNs) : small;
    virtualMs += report.virtualMs();
    marks.add(report.marks());
    if (SimulateCommand.counts(plan.cluster(), report)) {
      failures.put(report.seed(), report);
      if (!plan.stopsAtFailure()) {
        progress.accept(FailureSummary.line(report));
      }
    } else if (report.failure().isPresent()) {
      notRecovered++;
    }
    var now = clockNs.getAsLong();
    if (now - progressNs >= PROGRESS_EVERY_NS) {
      progressNs = now;
      var perSecond = virtualMs / 60_000.0 / ((now - beganNs) / 1e9);
      var done =
          plan.limit()
              .map(it ->
                  "%d seeds in %d of %d s"
                      .formatted(
                          completed, Duration.ofNanos(now - beganNs).toSeconds(), it.toSeconds()))
              .orElseGet(() -> "%d of %d seeds".formatted(completed, plan.maxSeeds()));
      progress.accept(
          "%s, %d failed, %.0f cluster-minutes per second"
              .formatted(done, failures.size(), perSecond));
    }
  }

  /**
   * How often each situation was reached. Zero counts are included, to show what was not tested.
   */
  static String text(Simulated cluster, Marks marks) {
    return cluster.situations().stream()
        .map(it -> "%s %d".formatted(words(it), marks.count(it)))
        .collect(Collectors.joining(", "));
  }

  private static String words(Situation mark) {
    return mark.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
