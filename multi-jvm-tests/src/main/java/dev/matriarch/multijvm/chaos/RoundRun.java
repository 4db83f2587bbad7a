package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.Injector;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.Schedule;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.history.History;
import dev.matriarch.multijvm.history.Operation;
import dev.matriarch.multijvm.os.Await;
import dev.matriarch.multijvm.report.AgentEnd;
import dev.matriarch.multijvm.report.FaultReport;
import dev.matriarch.multijvm.report.RoundReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;

/**
 * Runs one round on a healthy cluster: injects each fault on its own thread, heals it, and waits
 * for recovery. The first problem ends the round and goes into its report.
 */
public final class RoundRun {
  /**
   * The timeout for injecting and healing a fault; longer than any operator request, clone or
   * rewind.
   */
  private static final Duration FAULT_TIMEOUT = Duration.ofMinutes(6);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  private final TestCluster cluster;
  private final Injector injector;
  private final ClusterHealth health;
  private final ReplicationCheck replication;
  private final History history;
  private final Duration lease;
  private final boolean commitsAlone;
  private final List<FaultReport> injected = new ArrayList<>();
  private String lastMissing = "";
  private int movedAside;
  private Optional<ScheduledFault> lasting = Optional.empty();

  /** The power loss of {@link #lasting}, until it is healed. */
  private volatile Optional<FaultOutcome.Done> stillOff = Optional.empty();

  private Optional<String> problem = Optional.empty();

  RoundRun(
      TestCluster cluster,
      Injector injector,
      ClusterHealth health,
      History history,
      Settings settings) {
    this.cluster = cluster;
    this.injector = injector;
    this.health = health;
    this.replication = new ReplicationCheck(cluster, history);
    this.history = history;
    this.lease = settings.lease();
    this.commitsAlone = settings.commitsAlone();
  }

  RoundReport run(Schedule.Round round) {
    var isShort = round.faults().stream().allMatch(it -> it.kind().isShort());
    var before = isShort ? Optional.of(Leadership.of(cluster)) : Optional.<Leadership>empty();
    var begun = System.nanoTime();
    lasting = RoundLimits.lasting(round.faults(), health.mode()).filter(_ -> health.canMissOne());
    var strikes = round.faults().stream().map(it -> inBackground(it, begun)).toList();
    problem = strikes.stream().flatMap(it -> await(it).stream()).findFirst();
    stillOff.ifPresent(this::outlast);
    var healed = System.nanoTime();
    var writable = measured(healed, this::awaitWritable);
    var whole = measured(healed, this::awaitWhole);
    var outage = history.acknowledgements().longestGapWithin(begun, System.nanoTime());
    if (problem.isEmpty()) {
      problem =
          before
              .flatMap(it -> changeSince(it, healed))
              .or(() -> tooLong(outage))
              .or(this::tooManyClones);
    }
    return new RoundReport(
        round.number(), injected(), outage, writable, whole, lastMissing, movedAside, problem);
  }

  /**
   * Runs a wait and returns its time since healing. After a problem, returns the time elapsed so
   * far.
   */
  private Duration measured(long healed, LongFunction<Duration> step) {
    if (problem.isEmpty()) {
      try {
        return step.apply(healed);
      } catch (AssertionError | RuntimeException e) {
        problem = Optional.of(ChaosRun.text(e));
      }
    }
    return Duration.ofNanos(System.nanoTime() - healed);
  }

  private CompletableFuture<Void> inBackground(ScheduledFault scheduled, long begun) {
    var done = new CompletableFuture<Void>();
    Thread.ofPlatform()
        .daemon()
        .name("strike-" + scheduled.kind().option())
        .start(() -> {
          try {
            Await.pauseUntil(begun + scheduled.begin().toNanos());
            strike(scheduled);
            done.complete(null);
          } catch (RuntimeException | AssertionError e) {
            done.completeExceptionally(e);
          }
        });
    return done;
  }

  private void strike(ScheduledFault scheduled) {
    var at = System.nanoTime();
    if (scheduled.kind() == FaultKind.BACKEND_TERMINATED
        || scheduled.kind() == FaultKind.HOST_TERMINATED) {
      history.terminating(at);
    }
    var outcome = injector.inject(scheduled);
    if (outcome instanceof FaultOutcome.Done done) {
      Await.pause(scheduled.hold());
      if (lasting.equals(Optional.of(scheduled))) {
        stillOff = Optional.of(done);
      } else {
        done.heal().run();
      }
    }
    synchronized (injected) {
      injected.add(new FaultReport(scheduled, outcome, at, System.nanoTime()));
    }
  }

  /** Requires a write without the dead host, now that all other faults are healed. */
  private void outlast(FaultOutcome.Done loss) {
    var _ = measured(System.nanoTime(), this::awaitWritable);
    stillOff = Optional.empty();
    loss.heal().run();
    synchronized (injected) {
      injected.replaceAll(it ->
          it.outcome().equals(loss)
              ? new FaultReport(it.scheduled(), loss, it.begun(), System.nanoTime())
              : it);
    }
  }

  private Optional<String> deadHost() {
    return stillOff.flatMap(FaultOutcome.Done::node);
  }

  /** The faults that have been injected and healed. */
  private List<FaultReport> injected() {
    synchronized (injected) {
      return List.copyOf(injected);
    }
  }

  /** Waits until the fault is healed, and returns any error. */
  private static Optional<String> await(CompletableFuture<Void> strike) {
    try {
      strike.get(FAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      return Optional.empty();
    } catch (ExecutionException e) {
      return Optional.of(
          e.getCause() instanceof AssertionError wrong
              ? String.valueOf(wrong.getMessage()).strip()
              : "a fault could not be done or undone: " + e.getCause());
    } catch (TimeoutException e) {
      return Optional.of("a fault was not undone within " + FAULT_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of("interrupted");
    }
  }

  /**
   * Restarts agents that have exited, as systemd or an operator would.
   *
   * @throws AssertionError if no fault of this round explains an exit
   */
  private void restartExitedAgents() {
    for (var node : cluster.nodes()) {
      if (deadHost().equals(Optional.of(node.name()))) {
        continue;
      }
      synchronized (node) {
        node.agentStatus()
            .ifPresent(status -> {
              var end = new AgentEnd(node.name(), status);
              if (end.isUnexplained(injected())) {
                throw new AssertionError(end);
              }
              node.start();
            });
      }
    }
  }

  private Duration awaitWritable(long healed) {
    var first = new ArrayList<Long>();
    poll(
        "an acknowledged write" + deadHost().map(" without "::concat).orElse(""),
        healed,
        Bounds.writable(lease),
        () -> {
          restartExitedAgents();
          history
              .acknowledgements()
              .first(it -> it.invoked() >= healed)
              .map(Operation::completed)
              .ifPresent(first::add);
          deadHost()
              .filter(_ -> mayHaveBeenAlone())
              .filter(health::dependsOn)
              .ifPresent(_ -> first.add(healed));
          return first.isEmpty()
              ? Optional.of("a client's write is acknowledged")
              : Optional.empty();
        });
    return Duration.ofNanos(Math.max(0, first.getFirst() - healed));
  }

  /** Even a strict cluster begins without a standby after a forced failover. */
  private boolean mayHaveBeenAlone() {
    return commitsAlone
        || injected().stream().anyMatch(it -> it.scheduled().kind() == FaultKind.FAILOVER);
  }

  private Duration awaitWhole(long healed) {
    var took =
        poll(
            "the whole cluster",
            healed,
            Bounds.RECOVERY,
            () -> {
              restartExitedAgents();
              return health.missing().or(replication::missing).or(health::missingCommitGuard);
            });
    movedAside = injector.tidy();
    return took;
  }

  private interface Question {
    /** The condition that is not met yet; empty if all are. */
    Optional<String> ask();
  }

  private Duration poll(String what, long since, Duration bound, Question question) {
    while (true) {
      var missing = question.ask();
      var took = Duration.ofNanos(System.nanoTime() - since);
      if (missing.isEmpty()) {
        return took;
      }
      lastMissing = missing.get();
      if (took.compareTo(bound) > 0 && took.compareTo(Bounds.scaled(bound)) > 0) {
        throw new AssertionError(
            "%s is still missing %s s after healing; waited in vain until %s%n%s"
                .formatted(what, RoundReport.seconds(took), missing.get(), cluster.state()));
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private Optional<String> changeSince(Leadership before, long healed) {
    Await.pauseUntil(healed + Bounds.AFTERMATH.toNanos());
    return before.changeTo(Leadership.of(cluster));
  }

  private Optional<String> tooManyClones() {
    var limit = RoundLimits.clones(injected().stream().map(it -> it.scheduled().kind()).toList());
    return Optional.of(
            "%d data directories were replaced, but the faults explain only %d"
                .formatted(movedAside, limit))
        .filter(_ -> movedAside > limit);
  }

  /** Reports a write outage that was too long for faults that left a healthy majority. */
  private Optional<String> tooLong(Duration outage) {
    var limit = RoundLimits.outage(injected(), lease).filter(_ -> health.canMissOne());
    if (limit.isEmpty()) {
      return Optional.empty();
    }
    var bound = limit.get();
    return outage.compareTo(bound) > 0 && outage.compareTo(Bounds.scaled(bound)) > 0
        ? Optional.of(
            "nobody could write for %s s though a majority was well; the bound is %s s"
                .formatted(RoundReport.seconds(outage), RoundReport.seconds(bound)))
        : Optional.empty();
  }

  /** Starts a new cluster and waits until it is healthy. */
  public static void form(TestCluster cluster, ClusterHealth health) {
    cluster.startAll();
    Await.until(
        "the whole new cluster",
        Bounds.scaled(Bounds.FORMATION),
        () -> health.missing().isEmpty(),
        cluster::state);
  }
}
