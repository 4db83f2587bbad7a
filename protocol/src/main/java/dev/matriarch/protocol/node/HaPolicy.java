package dev.matriarch.protocol.node;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.ReleaseLease;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.HaView.GuardianDeadline;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance.Absent;
import dev.matriarch.protocol.postgres.Instance.Empty;
import dev.matriarch.protocol.postgres.Instance.Killed;
import dev.matriarch.protocol.postgres.Instance.Primary;
import dev.matriarch.protocol.postgres.Instance.Promoting;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.Instance.Standby;
import dev.matriarch.protocol.postgres.Instance.Starting;
import dev.matriarch.protocol.postgres.Instance.Stopped;
import dev.matriarch.protocol.postgres.Instance.Unobserved;
import dev.matriarch.protocol.postgres.Instance.Unresponsive;
import dev.matriarch.protocol.postgres.Instance.Unusable;
import dev.matriarch.protocol.record.ClusterRecord;
import java.util.Optional;

/**
 * Decides the next action on PostgreSQL from the node's {@link Goal} and what the agent observes.
 *
 * <p>Each goal has a table with a row for every state of PostgreSQL. No row may break these rules:
 * only the lease holder is or becomes primary; a primary without a lease stops; the data of another
 * database cluster is left untouched.
 */
public final class HaPolicy {

  static final String LOOKING = "checking the state of PostgreSQL";
  static final String REPLACED = "the cluster's data has been replaced";
  static final String KILLED =
      "PostgreSQL was killed, but its processes are stuck in the kernel. Check for hung disk I/O.";

  /** Also the cause of the failover, a released metric label value: do not reword it. */
  private static final String KILLED_CAUSE =
      "PostgreSQL was killed, and the kernel does not let its processes end; does its disk hang?";

  private static final String NOT_PROMOTED = "it could not be promoted";

  private HaPolicy() {}

  /** Each line amends the decision of the lines above it. */
  public static Decision decide(HaView view) {
    var decision = intended(view);
    decision = WritePathRules.withCommitProblem(view, decision);
    decision = MaintenanceRules.restrict(view, decision);
    decision = unlessUnstoppable(view, decision);
    decision = afterBackoff(view, decision);
    // A reload fills any wait, also that of a pause or a backoff.
    return ConfigureRules.instead(view, decision).orElse(decision);
  }

  private static Decision afterBackoff(HaView view, Decision intended) {
    return intended
        .operation()
        .filter(it -> it != Operation.STOP && view.backingOff().contains(it))
        .<Decision>map(it ->
            new Stay("waiting before the next attempt at " + it.noun() + ": " + intended.because()))
        .orElse(intended);
  }

  /** A leader that has just failed to stop PostgreSQL lets its lease expire. */
  private static Decision unlessUnstoppable(HaView view, Decision intended) {
    var isUnstoppable =
        view.lease() instanceof LeaseView.Mine
            && view.busy().isEmpty()
            && view.backingOff().contains(Operation.STOP);
    return isUnstoppable && (intended instanceof Stop || view.instance() instanceof Unobserved)
        ? new Decision.Resign("PostgreSQL could not be stopped, even with SIGKILL")
        : intended;
  }

  private static Decision intended(HaView view) {
    return view.busy()
        .map(operation -> whileBusy(view, operation))
        .or(() -> besideSupersededData(view))
        .or(() -> besideForeignData(view))
        .orElseGet(() -> towardGoal(view));
  }

  private static Decision towardGoal(HaView view) {
    return switch (view.goal()) {
      case Goal.Down _ -> stopping(view);
      case Goal.Fenced(var ballot, _) -> WalFenceRules.fence(view, ballot);
      case Goal.Role role -> beforeRole(view).orElseGet(() -> inRole(view, role));
    };
  }

  /** What takes precedence over the table of the role, most urgent first. */
  private static Optional<Decision> beforeRole(HaView view) {
    return WalFenceRules.incarnation(view)
        .or(() -> obstructed(view))
        .or(() -> WritePathRules.leaving(view))
        .or(() -> endingStandby(view))
        .or(() -> TaskRules.rebuild(view));
  }

  private static Decision inRole(HaView view, Goal.Role role) {
    var decision =
        switch (role) {
          case Goal.Primary(var record, _) -> withLease(view, record);
          case Goal.Standby standby -> FollowerRules.decide(view, standby);
          case Goal.StandbyLeader leader -> StandbyLeaderRules.decide(view, leader);
          case Goal.Leaderless(_, var usesSourceSlot) when usesSourceSlot ->
              new Decision.Fence("no leader; the next one needs the source's replication slot");
          case Goal.Leaderless(var known, _) -> withoutLeader(view, known);
          case Goal.NotVoting _ -> notVoting(view);
          case Goal.Undecided _ -> new Stay("loading the voter state file");
        };
    return decision instanceof Stay ? TaskRules.restart(view).orElse(decision) : decision;
  }

  /** Only the lease holder may continue an operation that makes PostgreSQL a primary. */
  private static Decision whileBusy(HaView view, Operation operation) {
    var holds = view.lease() instanceof LeaseView.Mine;
    return WalFenceRules.whileBusy(view, operation)
        .orElseGet(() -> {
          if (operation.makesPrimary() && !holds) {
            return makingPrimary(view, operation);
          }
          var more =
              switch (operation) {
                case START_PRIMARY -> WritePathRules.whileStarting(view);
                case STOP -> handedOver(view);
                case CUSTOM_BOOTSTRAP -> whileRestoring(view);
                case CONFIGURE -> ConfigureRules.whileConfiguring(view);
                default -> Optional.<Decision>empty();
              };
          return more.orElseGet(() -> busy(operation));
        });
  }

  /**
   * A restore can take hours, so it survives the loss of the lease unless another member bootstraps
   * the cluster.
   */
  private static Optional<Decision> whileRestoring(HaView view) {
    return view.lease() instanceof LeaseView.Theirs(var leader, _)
        ? Optional.of(new Stop(true, "%s is bootstrapping the cluster".formatted(leader)))
        : Optional.empty();
  }

  private static Decision busy(Operation operation) {
    return new Stay(operation.noun() + " is in progress");
  }

  private static Decision makingPrimary(HaView view, Operation operation) {
    return fenceHolds(view)
        ? busy(operation)
        : new Stop(true, "the leader lease was lost during " + operation.noun());
  }

  private static Optional<Decision> besideSupersededData(HaView view) {
    return view.superseded() && !view.instance().isDown()
        ? Optional.of(new Stop(view.instance().runsAsPrimary(), REPLACED))
        : Optional.empty();
  }

  /** Another cluster's data directory is left untouched, whatever the goal is. */
  private static Optional<Decision> besideForeignData(HaView view) {
    return view.lease()
        .known()
        .filter(view.instance()::isForeignTo)
        .map(record -> {
          var because =
              "the data directory belongs to another cluster (system identifier %s, expected %s) and is left untouched. Move it away to join this cluster."
                  .formatted(
                      view.instance().dataOf().orElse("-"), record.systemIdentifier().orElse("-"));
          return view.lease() instanceof LeaseView.Mine
              ? new ReleaseLease(Optional.empty(), because)
              : new Stay(because);
        });
  }

  /**
   * A member that must not become primary releases the lease, if necessary to the previous leader.
   * A running primary is stopped by other rules.
   */
  private static Optional<Decision> obstructed(HaView view) {
    var idle = view.instance() instanceof Standby || view.instance().isDown();
    return view.goal() instanceof Goal.Primary && idle
        ? view.obstacle().map(it -> new ReleaseLease(view.successor().or(view::predecessor), it))
        : Optional.empty();
  }

  /**
   * Stops a standby whose shutdown has outlasted its time limit. Clients can block a smart shutdown
   * indefinitely, and the standby cannot be promoted meanwhile.
   */
  private static Optional<Decision> endingStandby(HaView view) {
    var standby =
        view.instance() instanceof Standby
            || (view.instance() instanceof Starting(_, var asPrimary, _) && !asPrimary);
    return view.shuttingDownFor()
        .filter(lasting -> standby && view.timeLimits().ending().isPresent())
        .filter(lasting -> lasting.compareTo(view.timeLimits().ending().get()) >= 0)
        .map(_ ->
            new Stop(
                false,
                "PostgreSQL received a shutdown request and has refused connections since; it will"
                    + " be restarted"));
  }

  private static Decision stopping(HaView view) {
    var because = Departure.STOPPING;
    return switch (view.instance()) {
      case Starting _, Promoting _, Primary _, Standby _, Unresponsive _ ->
          new Stop(false, because);
      case Unobserved _ -> new Stay(because);
      case Absent _, Empty _, Unusable _, Stopped _, Killed _ ->
          view.lease() instanceof LeaseView.Mine
              ? new ReleaseLease(view.successor(), because)
              : new Stay(because);
    };
  }

  static Decision withLease(HaView view, ClusterRecord record) {
    return switch (view.instance()) {
      case Unobserved _ -> new Stay(LOOKING);
      case Absent _ -> new ReleaseLease(Optional.empty(), "a witness cannot lead");
      case Empty(_, var toRestore, _, _) -> emptyWithLease(record, toRestore);
      case Unusable(var reason, _) -> new ReleaseLease(Optional.empty(), reason);
      case Stopped stopped -> stoppedWithLease(view, record, stopped);
      case Killed _ -> new ReleaseLease(view.successor(), KILLED_CAUSE);
      case Starting it when needsMeasuring(view, it) ->
          view.crashes() >= HaView.CRASHES_MAX
              ? new ReleaseLease(view.predecessor(), NOT_PROMOTED)
              : new Decision.Fence("the WAL position is needed before the promotion");
      case Starting _ -> new Stay("PostgreSQL is starting on the leader");
      case Promoting _ -> new Stop(true, "a promotion from an earlier term is still in progress");
      case Primary(var identifier, var position) -> {
        if (position.timeline() != record.timeline() && !isRestored(record, position)) {
          yield new Stop(
              true,
              "PostgreSQL is on timeline %d, but the cluster is on timeline %d"
                  .formatted(position.timeline(), record.timeline()));
        }
        if (view.goal().handover().isPresent()) {
          yield new Stop(false, handingOver(view.goal().handover().get()));
        }
        yield record.systemIdentifier().isEmpty()
            ? new Decision.Identify(
                identifier, position.timeline(), "this is the first primary of the cluster")
            : Stay.asLeader(view.self());
      }
      case Standby standby -> standbyWithLease(view, record, standby);
      case Unresponsive(_, var primary, var since) ->
          since.compareTo(view.timeLimits().silentPrimary()) < 0
              ? new Stay("PostgreSQL does not respond; waiting")
              : new Stop(true, "PostgreSQL does not respond" + (primary ? " as primary" : ""));
    };
  }

  private static Decision emptyWithLease(ClusterRecord record, boolean toRestore) {
    if (record.systemIdentifier().isPresent()) {
      return new ReleaseLease(Optional.empty(), "there are no data here");
    }
    var because = "the cluster has no data yet";
    return toRestore ? new Decision.Restore(because) : new Decision.Initialise(because);
  }

  /**
   * Whether the data was restored for the bootstrap, and is beyond the record's timeline. A restore
   * ends on a new timeline, which the record adopts. A record in etcd cannot adopt it: there,
   * another election follows, as for a data directory that was found stopped.
   */
  private static boolean isRestored(ClusterRecord record, Position position) {
    return record.reservesTimelines()
        && record.systemIdentifier().isEmpty()
        && position.timeline() > record.timeline();
  }

  private static Decision stoppedWithLease(HaView view, ClusterRecord record, Stopped stopped) {
    if (view.crashes() >= HaView.CRASHES_MAX) {
      return new ReleaseLease(
          Optional.empty(), "PostgreSQL crashed %d times in a row".formatted(view.crashes()));
    }
    var handedOver = handedOver(view);
    if (handedOver.isPresent()) {
      return handedOver.get();
    }
    var wasPrimary = stopped.history() != Shutdown.STANDBY;
    return wasPrimary && stopped.timeline() == record.timeline()
        ? new Decision.StartPrimary(
            record.timeline(), "this member is the leader, and PostgreSQL is not running")
        : new Decision.StartStandby(
            Optional.empty(), "this member was elected and will be promoted");
  }

  /**
   * The requested handover, once the primary has shut down cleanly. Its last processes may still be
   * exiting, but they write no more WAL.
   */
  private static Optional<Decision> handedOver(HaView view) {
    return view.instance() instanceof Stopped(_, _, var how) && how == Shutdown.PRIMARY_CLEAN
        ? view.goal().handover().map(HaPolicy::handOver)
        : Optional.empty();
  }

  static Decision handOver(NodeId successor) {
    return new ReleaseLease(Optional.of(successor), handingOver(successor));
  }

  private static String handingOver(NodeId successor) {
    return "switchover to " + successor;
  }

  private static Decision standbyWithLease(HaView view, ClusterRecord record, Standby standby) {
    if (view.needsHigherLimits()) {
      return tooSmall();
    }
    if (standby.position().timeline() >= record.timeline()) {
      return new ReleaseLease(
          Optional.empty(),
          "timeline %d is used here already".formatted(standby.position().timeline()));
    }
    if (view.crashes() >= HaView.CRASHES_MAX) {
      return new ReleaseLease(view.predecessor(), NOT_PROMOTED);
    }
    return fenceAllows(view)
        ? new Decision.Promote(
            standby.position().timeline(),
            record.timeline(),
            "elected in term %d".formatted(record.term()))
        : new Stay("elected; waiting for the guardian to receive the lease deadline");
  }

  static Decision tooSmall() {
    return new Stop(
        Stop.Kind.FOR_HIGHER_LIMITS,
        "WAL replay is paused until a restart with the primary's higher parameter values");
  }

  private static boolean fenceAllows(HaView view) {
    return view.guardianDeadline() instanceof GuardianDeadline.In(var left)
        && left.compareTo(view.timeLimits().promotionNeeds()) >= 0;
  }

  private static Decision withoutLeader(HaView view, Optional<ClusterRecord> known) {
    return switch (view.instance()) {
      case Unobserved _ -> new Stay(LOOKING);
      case Absent _ -> new Stay("this member is a witness; the cluster has no leader");
      case Empty(_, _, var hasBackup, _)
          when hasBackup && known.flatMap(ClusterRecord::systemIdentifier).isPresent() ->
          new Decision.CloneFromBackup(
              "the data directory is empty, and the cluster has no leader");
      case Empty _ when view.superseded() ->
          new Stay(REPLACED + "; waiting for a leader to copy it from");
      case Empty _ ->
          known.isPresent()
              ? new Stay("the data directory is empty, and the cluster has no leader")
              : new Stay(
                  view.obstacle()
                      .orElse(
                          "the data directory is empty; unless a member has data, a new cluster is"
                              + " bootstrapped when all members are reachable, or after ttl"));
      case Unusable(var reason, _) -> new Stay(reason);
      case Stopped _ -> stoppedWithoutLeader(view, known);
      case Killed _ -> new Stay(KILLED);
      case Starting it when needsMeasuring(view, it) && isOfThisCluster(view, known) ->
          new Decision.Fence("no leader; the election needs the local WAL position");
      case Starting(_, var asPrimary, _) ->
          asPrimary ? stopUnlessFenced(view, known) : new Stay("PostgreSQL is starting");
      case Promoting _, Primary _ -> stopUnlessFenced(view, known);
      case Standby standby -> standbyWithoutLeader(view, known, standby);
      case Unresponsive(_, var primary, _) ->
          primary ? stopUnlessFenced(view, known) : new Stay("PostgreSQL does not respond");
    };
  }

  /**
   * Whether the standby waits for WAL and has not been measured. Only a fence can read the position
   * of a standby that accepts no connections.
   */
  private static boolean needsMeasuring(HaView view, Starting starting) {
    return starting.awaitsWal() && view.fenceState() != HaView.FenceState.MEASURED;
  }

  private static boolean isOfThisCluster(HaView view, Optional<ClusterRecord> known) {
    return known.flatMap(ClusterRecord::systemIdentifier).isPresent() || view.noClusterExists();
  }

  /** A synchronous election needs the standby's exact WAL position, which a fence measures. */
  private static Decision standbyWithoutLeader(
      HaView view, Optional<ClusterRecord> known, Standby standby) {
    if (view.needsHigherLimits()) {
      return tooSmall();
    }
    var synchronous = known.flatMap(ClusterRecord::sync).isPresent();
    return synchronous && view.fenceState() != HaView.FenceState.MEASURED && !standby.measured()
        ? new Decision.Fence("no leader; the election needs the local WAL position")
        : new Stay("running as a standby; the cluster has no leader");
  }

  /**
   * The data may be another cluster's, so PostgreSQL starts only once the system identifier is
   * known, or no cluster exists.
   */
  private static Decision stoppedWithoutLeader(HaView view, Optional<ClusterRecord> known) {
    return isOfThisCluster(view, known)
        ? new Decision.StartStandby(
            Optional.empty(), "no leader; the election needs the local WAL position")
        : new Stay(
            "there is a data directory but no cluster record; waiting for a majority of the members"
                + " to confirm that no cluster exists");
  }

  /**
   * A standby keeps running, but nothing is started, because the role is unknown. A cluster may
   * exist, so even an unmanaged primary is stopped.
   */
  private static Decision notVoting(HaView view) {
    var because =
        "this member has stopped voting. Check the disk of cluster.data_dir and the agent's log.";
    return switch (view.instance()) {
      case Unobserved _ -> new Stay(LOOKING);
      case Absent _, Empty _, Unusable _, Stopped _, Killed _, Standby _ -> new Stay(because);
      case Starting(_, var primary, _) -> primary ? stopOnceFenced(view) : new Stay(because);
      case Unresponsive(_, var primary, _) -> primary ? stopOnceFenced(view) : new Stay(because);
      case Promoting _, Primary _ -> stopOnceFenced(view);
    };
  }

  private static Decision stopOnceFenced(HaView view) {
    return fenceHolds(view)
        ? new Stay("running as primary until the current lease expires")
        : new Stop(true, "this member has no leader lease and has stopped voting");
  }

  /**
   * After an agent restart, a primary runs until the guardian's deadline while the agent seeks
   * reelection. A primary that no agent has managed waits for the cluster's first election.
   */
  private static Decision stopUnlessFenced(HaView view, Optional<ClusterRecord> known) {
    if (fenceHolds(view)) {
      return new Stay("running as primary until the current lease expires; trying to be reelected");
    }
    // During the first election, the record exists but has no system identifier.
    var unfounded = known.flatMap(ClusterRecord::systemIdentifier).isEmpty();
    return unfounded && !wasManaged(view)
        ? new Stay("running as primary, and no cluster exists yet; waiting to be elected")
        : new Stop(true, "this member does not hold the leader lease");
  }

  /** Whether an agent has started or adopted the primary, as its guardian's deadline shows. */
  static boolean wasManaged(HaView view) {
    return view.guardianDeadline() instanceof GuardianDeadline.In;
  }

  private static boolean fenceHolds(HaView view) {
    return view.guardianDeadline() instanceof GuardianDeadline.In(var left) && left.isPositive();
  }
}
