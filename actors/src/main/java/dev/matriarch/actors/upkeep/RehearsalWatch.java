package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.FailoverRehearsal;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.fence.StandbyFence;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.process.PostgresInstallation.Tools;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult.Learned;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.postgres.PgState;
import dev.matriarch.protocol.status.failover.Rehearsal;
import dev.matriarch.protocol.status.failover.RehearsalSchedule;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link FailoverRehearsal} on a standby whenever one is due, and logs failures and their
 * end.
 */
public final class RehearsalWatch {
  private static final Logger LOG = LoggerFactory.getLogger(RehearsalWatch.class);

  private static final Pattern NUMBER = Pattern.compile("[0-9]+");

  /** A reload takes effect a moment after it was signalled. */
  private static final Duration AFTER_CHANGE = Duration.ofMillis(200);

  /** Clients are waiting for the failover, which needs the CPU. */
  private static final Duration AFTER_FENCE = Duration.ofSeconds(1);

  private final PostgresHost host;
  private final Consumer<JobReport> reports;
  private final Function<Tools, StandbyFence> fences;
  private RehearsalSchedule schedule = new RehearsalSchedule();
  private Optional<BackgroundTask> running = Optional.empty();
  private final Set<Endpoint> known = new HashSet<>();
  private List<Object> settings = List.of();
  private Optional<String> logged = Optional.empty();

  public RehearsalWatch(
      PostgresHost host, Consumer<JobReport> reports, Function<Tools, StandbyFence> fences) {
    this.host = host;
    this.reports = reports;
    this.fences = fences;
  }

  /** Called after each decision; returns what the member reports. */
  public Rehearsal look(NodeState node, Duration now) {
    var instance = node.instance(now);
    if (instance instanceof Instance.Primary) {
      running.ifPresent(BackgroundTask::interrupt);
      schedule = new RehearsalSchedule();
      logged = Optional.empty();
      return Rehearsal.PENDING;
    }
    var standbys = otherStandbys(node);
    var isNewStandby = known.addAll(standbys.values());
    var current = List.<Object>of(host.agent(), node.dynamic());
    var isDisturbed = node.work().busy().filter(RehearsalWatch::disturbs).isPresent();
    if (isDisturbed || isNewStandby || !current.equals(settings)) {
      settings = current;
      repeat(AFTER_CHANGE, now);
    } else if (running.isEmpty() && schedule.isDue(now) && canRehearse(node, instance)) {
      start(node, standbys, now);
    }
    var status = schedule.status(now);
    log(status.failure());
    return status;
  }

  public void finished(Rehearsal result, Duration now) {
    running = Optional.empty();
    schedule.finished(result, now);
  }

  /** An operation has ended. */
  public void ended(OperationResult result, Duration now) {
    if (disturbs(result.operation())) {
      repeat(delayAfter(result.operation()), now);
    }
    if (result.learned() instanceof Learned.Measured) {
      schedule.fenced(Optional.empty());
    } else if (result.outcome() instanceof Outcome.Failed(var reason)
        && (result.operation() == Operation.FENCE || result.learned() instanceof Learned.Closed)) {
      schedule.fenced(Optional.of(reason));
    }
  }

  /** A standby that cannot stream repeats these two all the time, and has to rehearse as well. */
  private static boolean disturbs(Operation operation) {
    return operation != Operation.COMPARE_WAL && operation != Operation.FOLLOW;
  }

  private static Duration delayAfter(Operation operation) {
    return switch (operation) {
      case FENCE, FETCH -> AFTER_FENCE;
      case CONFIGURE -> AFTER_CHANGE;
      default -> Duration.ZERO;
    };
  }

  private static boolean canRehearse(NodeState node, Instance instance) {
    return isStandby(instance)
        && !node.isSwitchingOver()
        && node.reported().state() != PgState.STARTING
        && !node.isForeign(instance);
  }

  /** Also one that does not answer the agent: the rehearsal finds out why. */
  private static boolean isStandby(Instance instance) {
    return instance instanceof Instance.Standby
        || (instance instanceof Instance.Unresponsive unresponsive && !unresponsive.primary());
  }

  private static Map<NodeId, Endpoint> otherStandbys(NodeState node) {
    var standbys = new TreeMap<NodeId, Endpoint>();
    for (var member : node.members().all().values()) {
      if (member.role() == PgRole.REPLICA && member.state() == PgState.RUNNING) {
        member.postgres().ifPresent(it -> standbys.put(member.node(), it));
      }
    }
    standbys.remove(node.self());
    return standbys;
  }

  private void repeat(Duration delay, Duration now) {
    running.ifPresent(BackgroundTask::interrupt);
    schedule.repeatAt(now.plus(delay));
  }

  private void start(NodeState node, Map<NodeId, Endpoint> standbys, Duration now) {
    var rehearsal = new FailoverRehearsal(host, fences, node.dynamic(), standbys);
    var guarded = node.readings().guardian().present();
    schedule.started(now);
    running =
        Optional.of(
            BackgroundTask.start(
                "rehearsal",
                () -> reports.accept(new JobReport.Rehearsed(run(rehearsal, guarded)))));
  }

  private static Rehearsal run(FailoverRehearsal rehearsal, boolean guarded) {
    try {
      var result = rehearsal.run();
      var unguarded = Optional.of("PostgreSQL is running without a guardian").filter(_ -> !guarded);
      return new Rehearsal(
          true,
          result.fenceFailure(),
          result.promotionFailure().or(() -> unguarded),
          result.replicationFailure());
    } catch (RuntimeException | Error e) {
      var reason = Optional.of("the rehearsal failed unexpectedly: " + e);
      return new Rehearsal(true, reason, reason);
    }
  }

  /** A message that differs only in a time or a process ID is not logged again. */
  private void log(Optional<String> failure) {
    var kind = failure.map(it -> NUMBER.matcher(it).replaceAll(""));
    if (!kind.equals(logged)) {
      logged = kind;
      failure.ifPresentOrElse(
          it -> LOG.warn("failover rehearsal failed: this standby {}", it),
          () -> LOG.info("failover rehearsal passed: the failure reported earlier is resolved"));
    }
  }
}
