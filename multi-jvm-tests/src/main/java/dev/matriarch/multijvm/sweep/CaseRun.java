package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.SlowReplay;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.os.OsProcess;
import dev.matriarch.multijvm.report.Report;
import dev.matriarch.multijvm.report.RoundReport;
import dev.matriarch.testkit.WriteLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs one case, and checks the cluster first without the dead host and then with it. */
final class CaseRun {
  /** The {@code ttl}: short, because a failover with etcd waits for it. */
  static final Duration LEASE = Duration.ofSeconds(8);

  /** A later cut counts as a miss. */
  private static final Duration DELAY_MAX = Duration.ofMillis(250);

  /** The step counts as missed once the running members have been healthy for this long. */
  private static final Duration QUIET = LEASE.plusSeconds(4);

  /** Links and replay stay slow for the election that follows the cut. */
  private static final Duration SLOW_AFTER_CUT = Duration.ofSeconds(6);

  /** The limit for a commit without the dead host, which may need a rewind or a clone first. */
  private static final Duration WRITABLE = Duration.ofSeconds(60);

  private static final Duration POLL = Duration.ofMillis(250);

  private final SweptCluster swept;
  private final TestCluster cluster;
  private final Case plan;
  private final CaseLog log;
  private final Staging staging;
  private final List<String> details = new ArrayList<>();
  private Optional<SlowReplay> slowReplay = Optional.empty();

  CaseRun(SweptCluster swept, Case plan) {
    this.swept = swept;
    this.cluster = swept.members();
    this.plan = plan;
    log = new CaseLog(cluster);
    staging = new Staging(swept, plan, log);
  }

  /** Unless the case fails, the cluster is whole afterwards. */
  Result run(Report report) throws IOException {
    var begun = System.nanoTime();
    var status = Result.Status.FAILED;
    log.note("%s (%s)".formatted(plan.name(), plan.circumstances()));
    try {
      status = perform();
    } catch (AssertionError | RuntimeException e) {
      var problem = e instanceof AssertionError ? String.valueOf(e.getMessage()) : e.toString();
      details.add(problem.lines().findFirst().orElse(""));
      log.note("failed: " + details.getLast());
      report.text("problems.txt", problem);
      for (var node : cluster.nodes()) {
        report.state(node);
        report.text(
            node + "-wal.txt",
            OsProcess.run(List.of("ls", "-l", "--full-time", node.dataDir() + "/pg_wal")));
      }
    } finally {
      endSlowReplay();
      report.text("merged.log", log.merged());
    }
    return new Result(plan.name(), status, since(begun).toSeconds(), String.join("; ", details));
  }

  private Result.Status perform() {
    cluster.startAll();
    await("the cluster is not whole before the case", Bounds.RECOVERY, swept::missing);
    swept.prepareRepository();
    swept.setMode(plan.mode());
    await("the mode has not changed", Bounds.RECOVERY, swept::missing);
    var timeline = cluster.timeline();
    var cast = staging.cast();
    try (var clients = new Clients(cluster, plan, cast.primary())) {
      var strike = strike(cast, timeline, clients);
      var cut = System.nanoTime();
      var mayClone = log.hasBegunCopy();
      details.add(
          strike
              .map(it -> "cut %s within %d ms".formatted(it.victims(), it.delay().toMillis()))
              .orElse("the step was not seen"));
      dead().forEach(staging::settle);
      // Of three members, only one can stay dead.
      var staysDead =
          strike.map(StepWatch.Strike::victims).filter(it -> it.size() == 1).orElse(List.of());
      dead().stream().filter(it -> !staysDead.contains(it)).forEach(this::powerOn);
      clients.afterStrike();
      var hasPrimary = checkSurvivors(clients.rows(), cut);
      if (hasPrimary) {
        dead().forEach(swept::outrun);
      }
      checkReturn(clients);
      log.panic()
          .ifPresent(it -> {
            throw new AssertionError(
                "PostgreSQL on %s panicked: %s".formatted(it.node(), it.text()));
          });
      var replaced = swept.tidy();
      if (replaced > 0) {
        details.add("data directories replaced: " + replaced);
        if (!mayClone) {
          throw new AssertionError(
              "a member was cloned, although the cut interrupted no rewind or clone");
        }
      }
      if (strike.filter(it -> it.delay().compareTo(DELAY_MAX) <= 0).isEmpty()) {
        return Result.Status.MISSED;
      }
      if (!hasPrimary) {
        return Result.Status.WAITED;
      }
      return replaced > 0 ? Result.Status.CLONED : Result.Status.PASSED;
    }
  }

  private Optional<StepWatch.Strike> strike(Cast cast, int timeline, Clients clients) {
    clients.fillSegment();
    if (plan.has(Condition.SLOW_REPLAY)) {
      slowReplay = Optional.of(new SlowReplay(cast.standby()));
    }
    staging.setUpLinks(cast);
    clients.beforeProcedure();
    var watch = new StepWatch(plan, cast, timeline, log, clients.rows(), swept.power());
    try (watch) {
      staging.begin(cast);
      watch.procedureHasBegun();
      clients.duringProcedure();
      var busy = new AtomicLong(System.nanoTime());
      await(
          "the %s has not ended".formatted(plan.procedure().option()),
          Bounds.RECOVERY,
          () -> {
            if (watch.strike().isPresent() || since(busy.get()).compareTo(QUIET) > 0) {
              return Optional.empty();
            }
            if (!allStream()) {
              busy.set(System.nanoTime());
            }
            return Optional.of("all running members stream from one leader");
          });
    }
    return watch.strike();
  }

  private boolean allStream() {
    var living = swept.living();
    return cluster
        .primary(living)
        .flatMap(TestCluster::view)
        .filter(it -> it.isHealthy(living.size(), 0))
        .isPresent();
  }

  /** Returns whether there is a primary. It must have all rows, and acknowledge new ones. */
  private boolean checkSurvivors(WriteLog rows, long cut) {
    // Until a lease has expired, the survivors may not have reacted to the loss.
    var noticed = cut + LEASE.toNanos();
    BooleanSupplier commits = () -> rows.firstSince(noticed, _ -> true).isPresent();
    await(
        dead().isEmpty()
            ? "no primary with all hosts back"
            : "no primary without " + dead().getFirst(),
        WRITABLE,
        () -> {
          if (since(cut).compareTo(SLOW_AFTER_CUT) > 0) {
            endSlowReplay();
            swept.unthrottle();
          }
          // A member that must not be promoted gets the time to do so anyway.
          var isExcused = since(cut).compareTo(QUIET) > 0 && needsDeadHost();
          return Optional.of("a commit is acknowledged")
              .filter(_ -> !commits.getAsBoolean() && !isExcused);
        });
    var commit = rows.firstSince(cut, it -> it.begun() > cut).filter(_ -> commits.getAsBoolean());
    if (commit.isEmpty()) {
      details.add(
          "no promotable survivor in the synchronous set " + Set.copyOf(swept.synchronousSets()));
      return false;
    }
    details.add(
        "%s commits after %s s"
            .formatted(
                commit.get().node(),
                RoundReport.seconds(Duration.ofNanos(commit.get().acknowledged() - cut))));
    log.note(details.getLast());
    requireRows(rows, cluster.awaitPrimary(swept.living(), TestCluster.TIMEOUT));
    return true;
  }

  private boolean needsDeadHost() {
    var candidates =
        swept.living().stream().filter(swept::mayBePromoted).map(JvmNode::name).toList();
    return !dead().isEmpty()
        && swept.synchronousSets().stream()
            .anyMatch(it -> !it.isEmpty() && Collections.disjoint(it, candidates));
  }

  private void checkReturn(Clients clients) {
    clients.endTransactions();
    endSlowReplay();
    swept.unthrottle();
    dead().forEach(this::powerOn);
    await("the cluster is not whole with all hosts back", Bounds.RECOVERY, swept::missing);
    var whole = System.nanoTime();
    var rows = clients.rows();
    await(
        "the whole cluster is not writable",
        WRITABLE,
        () ->
            Optional.of("a commit is acknowledged")
                .filter(_ -> rows.firstSince(whole, _ -> true).isEmpty()));
    clients.stop();
    var acknowledged = rows.acknowledgements();
    var last = "SELECT id FROM trial WHERE id = " + acknowledged.all().getLast().id();
    for (var node : cluster.nodes()) {
      await(
          node + " has not caught up",
          Bounds.REPLAY,
          () -> Optional.of("it has the last row").filter(_ -> node.tryQuery(last).isEmpty()));
      requireRows(rows, node);
    }
    details.add(acknowledged.all().size() + " rows on all members");
  }

  private void requireRows(WriteLog rows, JvmNode node) {
    var lost = rows.lostOn(cluster.fromClients(node));
    if (!lost.keys().isEmpty()) {
      throw new AssertionError(
          "%s has lost %d of %d acknowledged rows%n%s"
              .formatted(node, lost.keys().size(), lost.rows().size(), lost.keys()));
    }
  }

  private List<JvmNode> dead() {
    return cluster.nodes().stream().filter(it -> !swept.power().isOn(it)).toList();
  }

  private void powerOn(JvmNode node) {
    log.note("the power of %s returns".formatted(node));
    swept.boot(node);
    node.start();
  }

  private void endSlowReplay() {
    slowReplay.ifPresent(SlowReplay::close);
    slowReplay = Optional.empty();
  }

  private static void await(String problem, Duration bound, Supplier<Optional<String>> missing) {
    var begun = System.nanoTime();
    var limit = bound;
    for (var unmet = missing.get(); unmet.isPresent(); unmet = missing.get()) {
      if (since(begun).compareTo(limit) > 0) {
        limit = Bounds.scaled(bound);
        if (since(begun).compareTo(limit) > 0) {
          throw new AssertionError(
              "%s: waited %d s until %s".formatted(problem, since(begun).toSeconds(), unmet.get()));
        }
      }
      Await.pause(POLL);
    }
  }

  private static Duration since(long moment) {
    return Duration.ofNanos(System.nanoTime() - moment);
  }
}
