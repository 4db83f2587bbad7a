package dev.matriarch.multijvm.sweep;

import dev.matriarch.multijvm.chaos.Bounds;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Runs one case, and checks the cluster first without the dead host and then with it. */
final class CaseRun {
  /** The {@code ttl}: short, because a failover with etcd waits for it. */
  static final Duration LEASE = Duration.ofSeconds(8);

  /** A later cut counts as a miss. */
  private static final Duration DELAY_MAX = Duration.ofMillis(250);

  /** The step counts as missed once the running members have been healthy for this long. */
  private static final Duration QUIET = LEASE.plusSeconds(4);

  /** A member that must not be promoted gets the time to do so anyway. */
  private static final Duration EXCUSED_AFTER = LEASE.multipliedBy(2);

  /** Links and replay stay slow for the election that follows the cut. */
  private static final Duration SLOW_AFTER_CUT = Duration.ofSeconds(6);

  /** The limit for a commit without the dead host, which may need a rewind or a clone first. */
  private static final Duration WRITABLE = Duration.ofSeconds(60);

  private static final Duration POLL = Duration.ofMillis(250);

  private final SweptCluster swept;
  private final TestCluster cluster;
  private final Case plan;
  private final CaseLog log;
  private final Operator operator;
  private final Staging staging;
  private final ArchiveStaging archive;
  private final List<String> details = new ArrayList<>();
  private Optional<SlowReplay> slowReplay = Optional.empty();
  private Optional<JvmNode> forecast = Optional.empty();

  /** Present if the cluster archives its WAL. */
  private Optional<CaseArchiveCheck> archiveCheck = Optional.empty();

  /** The length of the log when the procedure began. */
  private int beginning;

  CaseRun(SweptCluster swept, Case plan) {
    this.swept = swept;
    this.cluster = swept.members();
    this.plan = plan;
    log = new CaseLog(cluster);
    operator = new Operator(cluster, log);
    staging = new Staging(swept, plan, log, operator);
    archive = new ArchiveStaging(swept, plan, log, operator);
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
            OsProcess.run(List.of("ls", "-lR", "--full-time", node.dataDir() + "/pg_wal")));
      }
    } finally {
      endSlowReplay();
      operator.close();
      report.text("merged.log", log.merged());
    }
    return new Result(plan.name(), status, since(begun).toSeconds(), String.join("; ", details));
  }

  /** Returns the timeline of the whole cluster. */
  private int start() {
    cluster.startAll();
    await("the cluster is not whole before the case", Bounds.RECOVERY, swept::missing);
    archiveCheck =
        swept
            .prepareArchive(plan)
            .map(it -> new CaseArchiveCheck(swept, cluster, archive, log, it));
    swept.configure(plan);
    await("the mode has not changed", Bounds.RECOVERY, swept::missing);
    return cluster.timeline();
  }

  private Result.Status perform() {
    var timeline = plan.procedure() == Procedure.ADOPTION ? 1 : start();
    swept.hasPerformed(plan.procedure());
    var cast = staging.cast();
    try (var clients = new Clients(cluster, plan, staging.firstPrimary(cast))) {
      var strike = strike(cast, timeline, clients);
      var cut = System.nanoTime();
      var mayClone = log.hasBegunCopy() || plan.procedure() == Procedure.CUTOVER;
      details.add(
          strike
              .map(it -> "cut %s within %d ms".formatted(it.victims(), it.delay().toMillis()))
              .orElse("the step was not seen"));
      var victims = strike.map(StepWatch.Strike::victims).orElse(List.of());
      archive.beforePowerLoss(victims);
      dead().forEach(staging::settle);
      var staysDead = strike.map(this::staysDead).orElse(List.of());
      dead().stream().filter(it -> !staysDead.contains(it)).forEach(this::powerOn);
      clients.afterStrike();
      staging.afterStrike(cast);
      var hasPrimary = checkSurvivors(cast, clients.rows(), cut);
      forecast.ifPresent(this::requireWinner);
      var missed =
          hasPrimary ? archive.missed(victims, primary(), beginning) : Optional.<String>empty();
      missed.ifPresent(details::add);
      if (plan.has(Condition.RESTORE_BEFORE_RETURN)) {
        details.add(archiveCheck.orElseThrow().beforeReturn(primary(), clients, cut, dead()));
      }
      if (hasPrimary) {
        dead().forEach(swept::outrun);
      }
      checkReturn(clients);
      archiveCheck.ifPresent(it -> details.add(it.allRows(primary(), clients, dead())));
      archive.awaitCleanup(primary());
      log.panic()
          .ifPresent(it -> {
            throw new AssertionError(
                "PostgreSQL on %s panicked: %s".formatted(it.node(), it.text()));
          });
      log.refusal()
          .ifPresent(it -> {
            throw new AssertionError("%s has logged: %s".formatted(it.node(), it.text()));
          });
      var replaced = swept.tidy();
      if (replaced > 0) {
        details.add("data directories replaced: " + replaced);
        if (!mayClone) {
          throw new AssertionError(
              "a member was cloned, although the cut interrupted no rewind or clone");
        }
      }
      if (missed.isPresent()
          || strike.filter(it -> it.delay().compareTo(DELAY_MAX) <= 0).isEmpty()) {
        return Result.Status.MISSED;
      }
      if (!hasPrimary) {
        return Result.Status.WAITED;
      }
      return replaced > 0 ? Result.Status.CLONED : Result.Status.PASSED;
    }
  }

  /** As many hosts as leave a majority, the victim first. If all were cut, all return. */
  private List<JvmNode> staysDead(StepWatch.Strike strike) {
    if (strike.victims().size() > 1) {
      return List.of();
    }
    return Stream.concat(strike.victims().stream(), dead().stream())
        .distinct()
        .limit((cluster.nodes().size() - 1) / 2)
        .toList();
  }

  private Optional<StepWatch.Strike> strike(Cast cast, int timeline, Clients clients) {
    clients.fillSegment();
    if (plan.has(Condition.SLOW_REPLAY)) {
      slowReplay = Optional.of(new SlowReplay(cast.standby()));
    }
    staging.setUpLinks(cast);
    archive.prepare(cast, clients);
    staging.prepare(cast, clients);
    clients.beforeProcedure();
    if (plan.isSettledFailover()) {
      forecast = Optional.of(new Forecast(cluster, cast.primary()).awaitSuccessor());
      log.note("the forecast names " + forecast.get());
    }
    beginning = log.mark();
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
        .filter(it -> it.isHealthy(living.size(), living.size() - swept.livingWithData().size()))
        .isPresent();
  }

  /** Returns whether there is a primary. It must have all rows, and acknowledge new ones. */
  private boolean checkSurvivors(Cast cast, WriteLog rows, long cut) {
    var excuses = new ArrayList<String>();
    await(
        dead().isEmpty() ? "no primary with all hosts back" : "no primary without " + dead(),
        WRITABLE,
        () -> {
          log.read();
          if (since(cut).compareTo(SLOW_AFTER_CUT) > 0) {
            endSlowReplay();
            swept.unthrottle();
          }
          if (isServed(rows, cut)) {
            return Optional.empty();
          }
          if (dead().isEmpty() || since(cut).compareTo(EXCUSED_AFTER) < 0) {
            return Optional.of("a commit is acknowledged");
          }
          var outage = outage(cast, rows);
          outage.excuse().ifPresent(excuses::add);
          return excuses.isEmpty()
              ? Optional.of("a commit is acknowledged; " + outage)
              : Optional.empty();
        });
    if (!excuses.isEmpty()) {
      details.addAll(excuses);
      return false;
    }
    var primary = primary();
    details.add(
        rows.firstSince(cut, it -> it.begun() > cut)
            .map(it ->
                "%s commits after %s s"
                    .formatted(
                        it.node(), RoundReport.seconds(Duration.ofNanos(it.acknowledged() - cut))))
            .orElse(primary + " is the primary, and strict mode blocks its commits"));
    log.note(details.getLast());
    requireRows(rows, primary);
    return true;
  }

  /** Whether a client on another host commits or, where strict mode forbids that, has a primary. */
  private boolean isServed(WriteLog rows, long cut) {
    // Until a lease has expired, the survivors may not have reacted to the loss.
    var noticed = cut + LEASE.toNanos();
    if (plan.mode() != Mode.STRICT || swept.livingWithData().size() > plan.members().copies()) {
      return rows.firstSince(noticed, _ -> true).isPresent();
    }
    return System.nanoTime() > noticed
        && cluster
            .primary(swept.living())
            .flatMap(it -> it.tryQuery("SELECT 1 WHERE NOT pg_is_in_recovery()"))
            .isPresent();
  }

  private Outage outage(Cast cast, WriteLog rows) {
    var survivors = swept.livingWithData().stream().map(it -> survivor(it, cast, rows)).toList();
    return new Outage(
        survivors, Set.copyOf(swept.synchronousSets()), plan.mode(), plan.limitation());
  }

  private Outage.Survivor survivor(JvmNode node, Cast cast, WriteLog rows) {
    // A switchover leaves nothing to repair.
    var needsRepair =
        switch (plan.procedure()) {
          case SWITCHOVER -> false;
          case FAILOVER, FORCED_FAILOVER -> node.equals(cast.primary());
          case REJOIN, CLONE, EARLY_REJOIN, DELTA, REPLACEMENT -> node.equals(cast.subject());
          case ADOPTION, CUTOVER -> !node.equals(cast.primary());
        };
    var awaitsRepair =
        needsRepair
            && !(log.showing(Step.STREAMING, beginning).contains(node)
                && node.tryQuery("SELECT 1").isPresent());
    boolean hasAll;
    try {
      hasAll = rows.lostOn(node.target()).keys().isEmpty();
    } catch (IllegalStateException unreadable) {
      // A server that is down is no excuse by itself.
      hasAll = !awaitsRepair || rows.acknowledgements().all().getLast().node().equals(node.name());
    }
    return new Outage.Survivor(node.name(), swept.mayBePromoted(node), awaitsRepair, hasAll);
  }

  private void requireWinner(JvmNode named) {
    var winners = log.showing(Step.ELECTED, beginning);
    if (winners.isEmpty() || !winners.getFirst().equals(named)) {
      throw new AssertionError(
          "the forecast named %s, but the winners were %s".formatted(named, winners));
    }
    details.add("%s won as forecast".formatted(named));
  }

  private void checkReturn(Clients clients) {
    clients.endTransactions();
    endSlowReplay();
    swept.unthrottle();
    operator.undoMistakes();
    dead().forEach(this::powerOn);
    await("the cluster is not whole with all hosts back", Bounds.RECOVERY, swept::missing);
    operator.endRestore();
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
    var last =
        "SELECT id FROM %s WHERE id = %d"
            .formatted(clients.table(), acknowledged.all().getLast().id());
    for (var node : cluster.dataNodes()) {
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

  private JvmNode primary() {
    return cluster.awaitPrimary(swept.living(), TestCluster.TIMEOUT);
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
