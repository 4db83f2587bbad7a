package dev.matriarch.multijvm.bench;

import dev.matriarch.multijvm.bench.result.Bench;
import dev.matriarch.multijvm.bench.result.Figure;
import dev.matriarch.multijvm.bench.result.Outcome;
import dev.matriarch.multijvm.bench.result.Scenario;
import dev.matriarch.multijvm.client.RoleWatch;
import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.fault.SlowFsync;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.testkit.AcknowledgedRow;
import dev.matriarch.testkit.Acknowledgements;
import dev.matriarch.testkit.WriteLog;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** One run: a healthy cluster under write load, a fault, its repair, and the figures. */
final class Round implements AutoCloseable {
  private static final Duration WARM_UP = Duration.ofSeconds(2);
  private static final Duration RECOVERY = Duration.ofMinutes(2);
  private static final Duration WHOLE = Duration.ofMinutes(3);

  private final Scenario scenario;
  private final TestCluster cluster;
  private final Bench bench;
  private final JvmNode old;
  private final Workload workload;
  private final WriteLog log;
  private final SlowFsync slowFsync;
  private final IdleSessions idle = new IdleSessions();
  private final ReplayBacklog backlog = new ReplayBacklog();
  private final RoleWatch<ServerProbe.Role> roles;

  /** The newest connection before the fault. */
  private long lastSession;

  /** When the fault began, and when the new primary acknowledged its first row. */
  private long fault;

  private long recovered = System.nanoTime();

  /** Waits for a healthy cluster and starts the clients. */
  Round(Scenario scenario, TestCluster cluster, Bench bench) {
    this.scenario = scenario;
    this.cluster = cluster;
    this.bench = bench;
    old = ready(cluster, bench.mode());
    slowFsync = new SlowFsync(cluster, scenario.fsyncDelay());
    workload = new Workload(cluster, old, Workload.Pace.of(bench.writers()));
    log = workload.log();
    roles = ServerProbe.watch(cluster);
  }

  /**
   * Injects the scenario's fault, repairs it and measures.
   *
   * @throws AssertionError if the cluster does not recover
   */
  Outcome run() {
    if (scenario.cutsNetwork()) {
      workload.addInside(old);
    }
    warmUp();
    var injector = Injector.of(cluster);
    var victim = victim();
    var timeline = cluster.awaitTimeline(old);
    var marks = cluster.nodes().stream().collect(Collectors.toMap(JvmNode::name, JvmNode::logMark));
    var wallClock = begin();
    var outcome = injector.inject(scenario.fault().orElseThrow(), victim);
    if (outcome instanceof FaultOutcome.NotSupported(var why)) {
      return new Outcome.NotSupported(why);
    }
    if (!(outcome instanceof FaultOutcome.Done done) || done.refused()) {
      throw new IllegalStateException("could not inject the fault: " + outcome.what());
    }
    awaitRecovery();
    var healed = System.nanoTime();
    slowFsync.close();
    done.heal().run();
    cluster.startAll();
    var whole = awaitWhole(cluster);
    var ended = System.nanoTime();
    stopClients();
    var leader = cluster.awaitPrimary();
    var failovers = cluster.awaitTimeline(leader) - timeline;
    var figures = outage(leader, healed);
    addDetails(healed, ended, figures);
    figures.put(Figure.FAIL_OVERS, (double) failovers);
    figures.put(Figure.WHOLE, millis(whole));
    figures.keySet().retainAll(scenario.figures());
    var mark = marks.getOrDefault(leader.name(), 0);
    var phases =
        failovers == 0 ? Map.<String, Double>of() : Phases.reportedBy(leader, mark, wallClock);
    return new Outcome.Measured(old.name(), leader.name(), figures, phases);
  }

  /** Measures what PostgreSQL needs without agents. The cluster is unusable afterwards. */
  Outcome runByHand() {
    warmUp();
    var byHand = new ByHand(cluster, bench);
    var successor = scenario == Scenario.SWITCHOVER_BY_HAND ? cluster.others(old).getFirst() : old;
    var steps = byHand.prepare(old, successor);
    begin();
    steps.run();
    awaitRecovery();
    var ended = System.nanoTime();
    stopClients();
    return new Outcome.Measured(
        old.name(), successor.name(), outage(successor, ended), byHand.phases());
  }

  /** When the new primary acknowledged its first row, by {@link System#nanoTime}. */
  long recovered() {
    return recovered;
  }

  /** Waits until the cluster is healthy and the mode is in effect, and returns the primary. */
  static JvmNode ready(TestCluster cluster, Mode mode) {
    cluster.startAll();
    awaitWhole(cluster);
    cluster.await(
        "synchronous mode %s in force; does this build know it?".formatted(mode),
        TestCluster.TIMEOUT,
        () ->
            cluster
                .primary(cluster.nodes())
                .flatMap(TestCluster::view)
                .filter(it -> !mode.isSynchronous() || !mode.standbys(it).isEmpty())
                .isPresent());
    return cluster.awaitPrimary();
  }

  private static Duration awaitWhole(TestCluster cluster) {
    return cluster.await(
        "one leader, and all others streaming from it",
        WHOLE,
        () -> cluster.isHealthy(cluster.nodes()));
  }

  private void warmUp() {
    idle.open(old, bench.idleSessions());
    workload.awaitRows(cluster, old);
    if (scenario == Scenario.DEAD_HOST_BACKLOG) {
      backlog.build(cluster, old);
    }
    Await.pause(WARM_UP);
  }

  private JvmNode victim() {
    if (scenario != Scenario.SYNC_STANDBY_DEAD) {
      return old;
    }
    var standbys = cluster.others(old);
    var synchronous = bench.mode().standbys(cluster.awaitView(old));
    return standbys.stream()
        .filter(it -> synchronous.contains(it.name()))
        .findFirst()
        .orElse(standbys.getFirst());
  }

  /** Starts the clock of the figures, and returns the same moment for reading logs. */
  private Instant begin() {
    lastSession = log.lastSession();
    fault = System.nanoTime();
    return Instant.now();
  }

  /** Milliseconds from the fault until another server has left recovery. */
  private Optional<Double> untilPromotion() {
    return cluster.others(old).stream()
        .flatMap(it -> roles.of(it.name()).stream())
        .filter(it -> it.answered() > fault && it.role().isPrimary())
        .map(it -> (it.answered() - fault) / 1e6)
        .min(Double::compare);
  }

  private void awaitRecovery() {
    if (scenario == Scenario.DEAD_HOST_BACKLOG) {
      cluster.await("a promotion", WHOLE, () -> untilPromotion().isPresent());
      // Commits may wait for the slow standby, which is not measured.
      backlog.close();
    }
    if (scenario.expect() != Scenario.Expect.NOTHING) {
      cluster.await("a row on the new primary", RECOVERY, () -> firstOfNewPrimary().isPresent());
      var first = firstOfNewPrimary().orElseThrow();
      recovered = first.acknowledged();
      cluster.await(
          "a row of the client that looks for the primary",
          RECOVERY,
          () ->
              log.firstSince(first.begun(), it -> it.writer().equals(Workload.CLIENT.name()))
                  .isPresent());
      cluster.await(
          "a replica that streams from " + first.node(),
          RECOVERY,
          () -> untilFirstReplica(first.node()).isPresent());
    }
    var stays = scenario == Scenario.AGENT_FROZEN ? bench.freeze() : Duration.ZERO;
    Await.pauseUntil(fault + Math.max(stays.toNanos(), scenario.watch().toNanos()));
  }

  /** Backends can briefly outlive their postmaster, so rows of old connections do not count. */
  private Optional<AcknowledgedRow> firstOfNewPrimary() {
    return log.firstSince(
        fault,
        it ->
            !it.node().equals(old.name())
                || (scenario.expect() == Scenario.Expect.PRIMARY && it.session() > lastSession));
  }

  /** Milliseconds from the promotion of a node until a standby streamed from it. */
  private Optional<Double> untilFirstReplica(String name) {
    var asPrimary =
        roles.of(name).stream()
            .filter(it -> it.answered() > fault && it.role().isPrimary())
            .toList();
    return asPrimary.stream()
        .filter(it -> it.role() == ServerProbe.Role.PRIMARY_WITH_STANDBY)
        .findFirst()
        .map(it -> (it.answered() - asPrimary.getFirst().answered()) / 1e6);
  }

  /** What clients saw from the fault until a moment. */
  private Map<Figure, Double> outage(JvmNode leader, long until) {
    var figures = new EnumMap<Figure, Double>(Figure.class);
    firstOfNewPrimary()
        .ifPresent(it -> figures.put(Figure.NEW_PRIMARY, (it.acknowledged() - fault) / 1e6));
    figures.put(
        Figure.CLIENT_OUTAGE,
        workload.longestGapOfOne(List.of(Workload.CLIENT.name()), fault, until));
    figures.put(Figure.WRITE_GAP, millis(log.acknowledgements().longestGap(fault, until)));
    workload.countRows(leader, figures);
    return figures;
  }

  private void addDetails(long healed, long ended, Map<Figure, Double> figures) {
    firstOfNewPrimary()
        .flatMap(it -> untilFirstReplica(it.node()))
        .ifPresent(it -> figures.put(Figure.FIRST_REPLICA, it));
    untilPromotion().ifPresent(it -> figures.put(Figure.PROMOTED, it));
    var probes = workload.stayingOn(old);
    var backoffEnds = fault + bench.timeouts().earliestBackoff().toNanos();
    figures.put(Figure.COMMIT_STALL, workload.longestGapOfOne(probes, fault, healed));
    figures.put(Figure.EARLY_STALL, workload.longestGapOfOne(probes, fault, backoffEnds));
    figures.put(Figure.WRITER_OUTAGE, workload.longestGapOfOne(workload.moving(), fault, healed));
    var rows = log.acknowledgements();
    figures.put(Figure.HEAL_GAP, millis(rows.longestGap(healed, ended)));
    cutOff(rows, healed).ifPresent(it -> figures.put(Figure.OLD_CUT_OFF, (it - fault) / 1e6));
    var overlap = rows.overlap();
    figures.put(Figure.DOUBLY_ACKNOWLEDGED, (double) overlap.writes());
    figures.put(Figure.OVERLAP, millis(overlap.longest()));
  }

  /** When the old primary lost its last probe; empty if a probe lasted until the repair. */
  private OptionalLong cutOff(Acknowledgements<AcknowledgedRow> rows, long healed) {
    var probes = workload.stayingOn(old);
    var ends =
        rows.all().stream()
            .filter(it -> probes.contains(it.writer()) && it.session() <= lastSession)
            .map(AcknowledgedRow::session)
            .distinct()
            .map(it -> log.endOf(it).orElse(healed))
            .toList();
    long lastRow = rows.lastOf(old.name()).map(AcknowledgedRow::acknowledged).orElse(fault);
    return ends.stream().allMatch(it -> it < healed)
        ? OptionalLong.of(ends.stream().reduce(lastRow, Math::max))
        : OptionalLong.empty();
  }

  private static double millis(Duration time) {
    return time.toNanos() / 1e6;
  }

  private void stopClients() {
    workload.end();
    roles.close();
  }

  @Override
  public void close() {
    idle.close();
    backlog.close();
    slowFsync.close();
    stopClients();
  }
}
