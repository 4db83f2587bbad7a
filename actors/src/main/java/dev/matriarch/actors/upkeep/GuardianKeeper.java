package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.postgres.guardian.GuardianClock;
import dev.matriarch.postgres.guardian.GuardianLink;
import dev.matriarch.postgres.guardian.Watchdog;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.state.HostObservations;
import dev.matriarch.protocol.lifecycle.state.NodeInput;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the node machine to the guardian process. Its methods run in the supervisor. */
public final class GuardianKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(GuardianKeeper.class);

  private final PostgresHost host;
  private final Problems problems;
  private final Consumer<? super JobReport.OfGuardian> reports;
  private final GuardianLink link = new GuardianLink();

  /** The end of the lease while an operation makes a primary; its guardian starts with it. */
  private Optional<Duration> startDeadline = Optional.empty();

  private boolean exitIsExpected;
  private boolean isPaused;

  /** Reconnects to a guardian that an earlier agent has left. */
  public GuardianKeeper(
      PostgresHost host,
      Consumer<? super JobReport.OfGuardian> reports,
      Problems problems,
      NodeState node,
      Duration now) {
    this.host = host;
    this.problems = problems;
    this.reports = reports;
    link.use(new Watchdog(host.agent().watchdog()));
    link.use(GuardianClock.measure());
    Guardian.find(host.resources().guardian().controlDir())
        .ifPresent(it -> {
          // Its deadline is unknown, and at most one lease away.
          watch(it, Optional.of(now.plus(node.dynamic().ttl())));
          LOG.info("reconnected to the guardian of PostgreSQL (process {})", it.postmaster().pid());
        });
  }

  /** Gives the guardian an order, and returns its state afterwards. */
  public HostObservations.Guardian tell(GuardianRules.Order order, Duration ttl, Duration now) {
    obey(order);
    return new HostObservations.Guardian(
        link.isAttached(), link.protects(), link.deadline(now), link.obstacle(ttl));
  }

  /** Returns false if the guardian turned out to be gone. */
  public boolean obey(GuardianRules.Order order) {
    if (order instanceof GuardianRules.Order.StopBefore(var until, _, _)) {
      startDeadline = startDeadline.map(_ -> until);
    }
    var listens = link.send(order);
    if (!listens) {
      LOG.warn("the guardian has exited; starting a new one");
      link.detach();
    }
    return listens;
  }

  public void decided(NodeState node) {
    isPaused = node.isPaused();
    // A stop can end when the pid file is gone, a moment before the process.
    var isStopped = node.work().stopBegan().isPresent() && node.postgres().postmaster().isEmpty();
    exitIsExpected =
        !node.work().isIdle() || (exitIsExpected && (isStopped || !link.postmasterRuns()));
    startDeadline =
        node.lease() instanceof LeaseView.Mine(_, var until, _)
                && node.work().becomingPrimaryOn().isPresent()
            ? Optional.of(until)
            : Optional.empty();
  }

  public boolean postmasterRuns() {
    return link.postmasterRuns();
  }

  /** A guardian has started; for any thread. */
  public void started(Guardian guardian) {
    reports.accept(new JobReport.GuardianStarted(guardian));
  }

  /** Applies a report, and returns the node machine's input for it. */
  public NodeInput onReport(JobReport.OfGuardian report, Duration now) {
    return switch (report) {
      case JobReport.GuardianStarted(var guardian) -> {
        watch(guardian, startDeadline);
        yield new NodeInput.AdoptionEnded(now);
      }
      case JobReport.AdoptionFailed() -> new NodeInput.AdoptionEnded(now);
      case JobReport.PostmasterExited(var guardian) -> exited(guardian, now);
    };
  }

  public void adopt(ProcessId postmaster, Optional<Duration> deadline) {
    BlockingWork.start(
        "adopt",
        () ->
            Guardian.adopt(
                host.resources().guardian(), postmaster, deadline.map(Duration::toMillis)),
        adopted -> {
          switch (adopted) {
            case Guardian.Start.Watching(var guardian) -> started(guardian);
            case Guardian.Start.NotStarted(var reason) -> notAdopted(reason);
          }
        },
        e -> notAdopted("unexpected error: " + e));
  }

  private void notAdopted(String reason) {
    LOG.warn("PostgreSQL is running without a guardian: {}", reason);
    problems.retrying("start the guardian of PostgreSQL", reason);
    reports.accept(new JobReport.AdoptionFailed());
  }

  private void watch(Guardian guardian, Optional<Duration> deadline) {
    link.watch(guardian, deadline);
    var _ =
        guardian
            .postmasterExit()
            .thenRun(() -> reports.accept(new JobReport.PostmasterExited(guardian)));
  }

  private NodeInput exited(Guardian guardian, Duration now) {
    if (!link.isOf(guardian)) {
      return new NodeInput.Changed(now);
    }
    var byGuardian =
        link.deadline(now) instanceof HaView.GuardianDeadline.In(var left) && !left.isPositive();
    link.detach();
    var pid = guardian.postmaster().pid();
    // The result of a stop may arrive before this notice.
    if (exitIsExpected) {
      LOG.debug("PostgreSQL (process {}) has exited", pid);
    } else if (byGuardian) {
      LOG.warn("the guardian stopped PostgreSQL (process {}): the leader lease has expired", pid);
    } else if (isPaused) {
      LOG.info("PostgreSQL (process {}) has exited while the cluster is paused", pid);
    } else {
      BackgroundTask.start("exit-state", () -> logExit(pid));
    }
    return new NodeInput.PostmasterExited(now, byGuardian);
  }

  /** Reads the data directory, whose disk may hang. */
  private void logExit(int pid) {
    var isClean =
        ControlFile.read(host.dataDir())
            .filter(it ->
                it.state() == ControlData.State.SHUT_DOWN
                    || it.state() == ControlData.State.SHUT_DOWN_IN_RECOVERY)
            .isPresent();
    if (isClean) {
      LOG.warn("PostgreSQL (process {}) was shut down cleanly, but not by the agent", pid);
    } else {
      LOG.warn("PostgreSQL (process {}) has exited unexpectedly", pid);
    }
  }
}
