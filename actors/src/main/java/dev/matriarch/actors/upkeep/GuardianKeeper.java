package dev.matriarch.actors.upkeep;

import dev.matriarch.actors.postgres.Observation;
import dev.matriarch.actors.postgres.PostgresHost;
import dev.matriarch.actors.postgres.guardian.Guardian;
import dev.matriarch.actors.postgres.guardian.GuardianClock;
import dev.matriarch.actors.postgres.guardian.Watchdog;
import dev.matriarch.actors.postgres.os.HostClock;
import dev.matriarch.actors.state.NodeState;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.node.GuardianRules;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.postgres.Instance;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The care that PostgreSQL does not run without a guardian that knows the lease: what runs without
 * one gets one, and a primary that cannot have one is stopped. Touched by the supervisor only.
 */
public final class GuardianKeeper {
  private static final Logger LOG = LoggerFactory.getLogger(GuardianKeeper.class);

  private final NodeState knowledge;
  private final Optional<Unguarded> operations;
  private final Consumer<String> notAdopted;
  private final Consumer<Guardian> gone;
  private boolean adopting;
  private boolean stoppingUnguarded;
  private boolean endedDuringOperation;

  /**
   * @param notAdopted gets the reason, on any thread, and is to call {@link #notAdopted}
   * @param gone gets a guardian whose PostgreSQL has ended, on any thread, and is to call {@link
   *     #postmasterGone}
   */
  public GuardianKeeper(
      NodeState knowledge,
      Optional<Unguarded> operations,
      Consumer<String> notAdopted,
      Consumer<Guardian> gone) {
    this.knowledge = knowledge;
    this.operations = operations;
    this.notAdopted = notAdopted;
    this.gone = gone;
  }

  /** Takes over the guardian that is there already. */
  public void begin(PostgresHost host) {
    knowledge.guardian().use(new Watchdog(host.agent().watchdog()));
    knowledge.guardian().use(GuardianClock.measure());
    Guardian.find(host.site().guardian().controlDir()).ifPresent(this::takeOver);
  }

  /** Tells the guardian what is new; false if there turned out to be none any more. */
  public boolean tell(Duration now) {
    var order =
        GuardianRules.order(
            knowledge.election().lease(),
            knowledge.instance(now),
            knowledge.work().busy(),
            knowledge.mayOutliveLease(now),
            knowledge.dynamic().detection().fenceTimeout(),
            now);
    if (!knowledge.guardian().obey(order)) {
      LOG.warn("the guardian has exited; starting a new one");
      knowledge.guardian().letGo();
      return false;
    }
    return true;
  }

  /** A primary that could not be given a guardian would outlive its lease if this agent died. */
  public void stopUnguarded(Duration now) {
    var instance = knowledge.instance(now);
    var primary =
        !knowledge.isPaused()
            && knowledge.election().lease() instanceof LeaseView.Mine
            && (instance.runsAsPrimary() || instance instanceof Instance.Promoting);
    if (knowledge.guardian().isUnguarded(primary, now) && !stoppingUnguarded) {
      LOG.error("PostgreSQL is running as primary without a guardian; stopping it");
      operations.ifPresent(it -> it.stopNow(true));
    }
    stoppingUnguarded = knowledge.guardian().isUnguarded(primary, now);
  }

  /** A guardian was started. */
  public void watch(Guardian guardian) {
    var deadline =
        knowledge.election().lease() instanceof LeaseView.Mine(_, var until, _)
                && knowledge.work().becoming().isPresent()
            ? Optional.of(until)
            : Optional.<Duration>empty();
    watch(guardian, deadline);
  }

  private void watch(Guardian guardian, Optional<Duration> deadline) {
    adopting = false;
    endedDuringOperation = false;
    knowledge.guardian().watch(guardian, deadline);
    var _ = guardian.postmasterExit().thenRun(() -> gone.accept(guardian));
  }

  /** An earlier life of this agent left it; what it was told then holds, one lease at the most. */
  private void takeOver(Guardian guardian) {
    var now = Duration.ofNanos(HostClock.bootNanos());
    watch(guardian, Optional.of(now.plus(knowledge.dynamic().ttl())));
    LOG.info("reconnected to the guardian of PostgreSQL (process {})", guardian.postmaster().pid());
  }

  /** The result of a stop may arrive before the notice that the postmaster has exited. */
  public void operationEnded() {
    endedDuringOperation = !knowledge.guardian().postmasterRuns();
  }

  /** Whether the PostgreSQL that has ended is the one that was watched. */
  public boolean postmasterGone(Guardian guardian, Duration now) {
    if (!knowledge.guardian().isOf(guardian)) {
      return false;
    }
    var byGuardian =
        knowledge.guardian().fence(now) instanceof HaView.GuardianDeadline.In(var left)
            && !left.isPositive();
    knowledge.guardian().letGo();
    var expected = knowledge.work().busy().isPresent() || endedDuringOperation;
    knowledge.postmasterGone(byGuardian, now);
    var pid = guardian.postmaster().pid();
    if (expected) {
      LOG.debug("PostgreSQL (process {}) has exited", pid);
    } else if (byGuardian) {
      LOG.warn("the guardian stopped PostgreSQL (process {}): the leader lease has expired", pid);
    } else {
      LOG.warn("PostgreSQL (process {}) has exited unexpectedly", pid);
    }
    return true;
  }

  /** A postmaster that runs without a guardian gets one; as primary only within a lease. */
  public void adoptUnguarded(Duration now) {
    var untouched = knowledge.work().busy().filter(it -> !it.keepsPostmaster()).isEmpty();
    if (knowledge.guardian().isThere() || !untouched || adopting) {
      return;
    }
    var postmaster = knowledge.postgres().observed().flatMap(Observation::postmaster);
    var deadline =
        knowledge.election().lease() instanceof LeaseView.Mine(_, var until, _)
            ? Optional.of(until.toMillis())
            : Optional.<Long>empty();
    var instance = knowledge.instance(now);
    if (knowledge.isForeign(instance)) {
      return;
    }
    var standby = instance instanceof Instance.Standby;
    if (postmaster.isPresent() && (standby || deadline.isPresent())) {
      adopting = true;
      operations.ifPresent(
          it -> it.adopt(postmaster.get(), standby ? Optional.empty() : deadline, notAdopted));
    }
  }

  public void notAdopted(String reason) {
    adopting = false;
    LOG.warn("PostgreSQL is running without a guardian: {}", reason);
  }
}
