package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.Goal;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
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
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.Optional;

/** The decision table for {@link Goal.Standby}: makes PostgreSQL a standby of its source. */
final class FollowerRules {
  private FollowerRules() {}

  static Decision decide(HaView view, Goal.Standby goal) {
    var source = goal.source().member();
    return switch (view.instance()) {
      case Unobserved _ -> new Stay(HaPolicy.LOOKING);
      case Absent _ -> new Stay("this member is a witness; the leader is " + goal.leader());
      case Empty _ when view.superseded() ->
          goal.source().ready()
              ? new Decision.Clone(source, true, HaPolicy.REPLACED)
              : unready(source);
      case Empty empty ->
          goal.source().ready() && goal.record().systemIdentifier().isPresent()
              ? new Decision.Clone(source, whyCloned(empty))
              : new Stay(
                  "the data directory is empty; waiting for the leader " + source + " to be ready");
      case Unusable(var reason, _) -> new Stay(reason);
      case Stopped stopped -> stoppedBehind(view, goal, stopped);
      case Killed _ -> new Stay(HaPolicy.KILLED);
      case Starting it when it.awaitsWal() && goal.source().ready() ->
          withoutConnections(view, goal);
      case Starting(_, var asPrimary, _) ->
          asPrimary ? primaryBehind(view, goal) : startingBehind(view, goal);
      case Promoting _ -> new Stop(true, whoLeads(goal));
      case Primary _ -> primaryBehind(view, goal);
      case Standby standby -> standbyBehind(view, goal, standby);
      // The agent's password may be newer than the data, and arrive only with the WAL.
      case Unresponsive(var identifier, var primary, var since)
          when !primary
              && identifier.isPresent()
              && view.fenceState() == HaView.FenceState.CLOSED
              && since.compareTo(view.timeLimits().brokenStream()) >= 0
              && startingBehind(view, goal) instanceof Decision.Follow follow ->
          follow;
      case Unresponsive(_, var primary, _) ->
          primary ? primaryBehind(view, goal) : new Stay("PostgreSQL does not respond");
    };
  }

  private static String whyCloned(Empty empty) {
    if (empty.wasPromoted()) {
      return "its data ran as primary without an election, as after a manual promotion";
    }
    return empty.remains() ? "the previous attempt did not finish" : "the data directory is empty";
  }

  private static Decision primaryBehind(HaView view, Goal.Standby goal) {
    return goal.record().systemIdentifier().isEmpty() && !HaPolicy.wasManaged(view)
        ? awaitingBootstrap(goal)
        : new Stop(true, whoLeads(goal));
  }

  private static String whoLeads(Goal.Standby goal) {
    return goal.leader() + " is the leader";
  }

  private static Decision awaitingBootstrap(Goal.Standby goal) {
    return new Stay("waiting for " + goal.leader() + " to bootstrap or adopt the cluster");
  }

  private static Decision unready(NodeId source) {
    return new Stay("waiting for the leader " + source + " to be ready");
  }

  private static Decision stoppedBehind(HaView view, Goal.Standby goal, Stopped stopped) {
    var source = goal.source().member();
    var record = goal.record();
    if (record.systemIdentifier().isEmpty()) {
      return awaitingBootstrap(goal);
    }
    if (stopped.history() == Shutdown.STANDBY
        && stopped.timeline() == record.timeline()
        && !view.rejoin().equals(Optional.of(Rejoin.CLONE))) {
      return follow(view, goal);
    }
    if (!goal.source().ready()) {
      return unready(source);
    }
    if (stopped.history() == Shutdown.PRIMARY_UNCLEAN
        && !view.rejoin().equals(Optional.of(Rejoin.CLONE))) {
      return new Decision.RecoverCrash("this former primary was not shut down cleanly");
    }
    return view.rejoin()
        .map(it -> rejoin(view, it, goal, goal.passive() || endIsKnown(stopped, record)))
        .orElseGet(() -> new Decision.CompareWal(source, whoLeads(goal)));
  }

  /**
   * Whether the control file's position can be taken as the end of the WAL. For a standby it is
   * only a lower bound, which is not enough in synchronous mode.
   */
  private static boolean endIsKnown(Stopped stopped, ClusterRecord record) {
    return stopped.history() != Shutdown.STANDBY || record.sync().isEmpty();
  }

  /**
   * A starting standby may need WAL from the source to become consistent: if it was started without
   * an upstream, or was rewound against a former leader. In synchronous mode, the fence has already
   * removed the former upstream. The end of its WAL is unknown, so it must not confirm commits yet.
   */
  private static Decision startingBehind(HaView view, Goal.Standby goal) {
    var source = goal.source().member();
    var record = goal.record();
    var followsAnother =
        record.sync().isEmpty()
            && view.configuredUpstream().filter(it -> !it.equals(source)).isPresent();
    return (view.fenceState() != HaView.FenceState.OPEN || followsAnother)
            && goal.source().addressed()
            && view.hasDataId()
            && record.systemIdentifier().isPresent()
        ? new Decision.Follow(source, record.sync().isEmpty(), whoLeads(goal))
        : new Stay("PostgreSQL is starting");
  }

  /**
   * Compares the WAL of a standby that accepts no connections, and then follows or stops. A standby
   * that gets no WAL may never accept connections, and so never show that it has diverged.
   */
  private static Decision withoutConnections(HaView view, Goal.Standby goal) {
    var source = goal.source().member();
    if (goal.record().systemIdentifier().isEmpty()) {
      return awaitingBootstrap(goal);
    }
    if (view.rejoin().isEmpty()) {
      return new Decision.CompareWal(
          source, "the standby accepts no connections, and is not streaming");
    }
    if (view.rejoin().get() != Rejoin.FOLLOW) {
      return new Stop(false, "the data directory cannot follow the leader");
    }
    return view.hasDataId()
            && goal.source().addressed()
            && !view.configuredUpstream().equals(Optional.of(source))
        ? new Decision.Follow(source, goal.record().sync().isEmpty(), whoLeads(goal))
        : startingBehind(view, goal);
  }

  /**
   * A standby acknowledges commits under the ID of its data directory. A voter that lost its state
   * file may have forgotten a promise to fence that ID, so a new ID is registered first.
   */
  private static Decision follow(HaView view, Goal.Standby goal) {
    var source = goal.source().member();
    if (!view.hasDataId()) {
      return awaitingId();
    }
    return goal.source().addressed()
        ? new Decision.StartStandby(Optional.of(source), whoLeads(goal))
        : awaitingAddress(source);
  }

  private static Decision awaitingId() {
    return new Stay("waiting for the data directory's ID to be registered");
  }

  private static Decision awaitingAddress(NodeId source) {
    return new Stay("waiting for " + source + " to report its PostgreSQL address");
  }

  private static Decision rejoin(
      HaView view, Rejoin rejoin, Goal.Standby goal, boolean endIsKnown) {
    var source = goal.source().member();
    return switch (rejoin) {
      case FOLLOW ->
          endIsKnown
              ? follow(view, goal)
              : new Decision.StartStandby(
                  Optional.empty(), "its WAL position is needed before it can follow " + source);
      case REWIND -> new Decision.Rewind(source, "the local WAL must match the leader's history");
      case CLONE ->
          new Decision.Clone(
              source, "the data directory can neither follow the leader nor be rewound");
    };
  }

  private static Decision standbyBehind(HaView view, Goal.Standby goal, Standby standby) {
    var source = goal.source().member();
    var record = goal.record();
    if (record.systemIdentifier().isEmpty()) {
      return awaitingBootstrap(goal);
    }
    if (view.needsHigherLimits()) {
      return HaPolicy.tooSmall();
    }
    if (!standby.upstream().equals(Optional.of(source)) && !view.hasDataId()) {
      return awaitingId();
    }
    if (goal.nextLeader().isPresent() && standby.position().timeline() == record.timeline()) {
      return behindSuccessor(goal.nextLeader().get(), standby);
    }
    var isCurrent = standby.position().timeline() == record.timeline();
    if (goal.feed() instanceof Goal.Feed.Parent parent
        && (isCurrent || standby.upstream().equals(Optional.of(parent.member())))) {
      return behindParent(view, goal, parent, standby);
    }
    var isArchiveOnly = goal.feed() instanceof Goal.Feed.Archive;
    // An archive-only standby shows no upstream. Only the upstream that the agent configured last
    // proves that restore_command has this leader's limit.
    var isConfigured =
        isArchiveOnly
            ? standby.upstream().isEmpty() && view.configuredUpstream().equals(Optional.of(source))
            : standby.upstream().equals(Optional.of(source));
    if (!isConfigured) {
      return goal.source().addressed() ? redirected(view, goal, standby) : awaitingAddress(source);
    }
    if (isArchiveOnly && isCurrent) {
      return Stay.asStandby(view.self(), goal.leader());
    }
    var waits = standby.notStreamingFor().compareTo(view.timeLimits().brokenStream()) < 0;
    if (!goal.source().ready() || (waits && !view.isKnownToDiverge(standby, record))) {
      return Stay.asStandby(view.self(), goal.leader());
    }
    return view.rejoin()
        .<Decision>map(it ->
            switch (it) {
              case FOLLOW ->
                  isArchiveOnly
                      ? Stay.asStandby(view.self(), goal.leader())
                      : new Stay("not streaming from " + source + " yet");
              case REWIND -> new Stop(false, "the local WAL has diverged from the leader's");
              case CLONE -> new Stop(false, "the data directory cannot follow the leader");
            })
        .orElseGet(() -> new Decision.CompareWal(source, "the standby is not streaming"));
  }

  /**
   * In synchronous mode, a standby first stops receiving and waits until its parent has all of its
   * WAL. Otherwise it could be connected with more WAL than the parent when that is promoted.
   */
  private static Decision behindParent(
      HaView view, Goal.Standby goal, Goal.Feed.Parent parent, Standby standby) {
    var member = parent.member();
    if (standby.upstream().equals(Optional.of(member))) {
      return Stay.asStandby(view.self(), goal.leader());
    }
    var follow = new Decision.Follow(member, "the replicatefrom tag names " + member);
    var waiting = new Stay("waiting for " + member + " to have all local WAL");
    if (parent.holds().isEmpty()) {
      return waiting;
    }
    if (goal.passive()
        || goal.record().sync().isEmpty()
        || view.backingOff().contains(Operation.FOLLOW)) {
      return follow;
    }
    if (view.fenceState() != HaView.FenceState.MEASURED) {
      return new Decision.Fence("its WAL position is needed before it can follow " + member);
    }
    return parent.holds().get().compareTo(standby.position().lsn()) >= 0 ? follow : waiting;
  }

  private static Decision behindSuccessor(NodeId successor, Standby standby) {
    return standby.upstream().equals(Optional.of(successor))
        ? new Stay("following " + successor + ", which is about to become the leader")
        : new Decision.Follow(successor, successor + " is about to become the leader");
  }

  /**
   * In synchronous mode, a standby must not connect with WAL that the source does not have.
   * PostgreSQL would soon end the stream, but the standby first reports its replay position
   * (walreceiver.c, WalReceiverMain), which would acknowledge commits that it does not have.
   */
  private static Decision redirected(HaView view, Goal.Standby goal, Standby standby) {
    var source = goal.source().member();
    var record = goal.record();
    var follow = new Decision.Follow(source, whoLeads(goal));
    // A change of the upstream that was just made may not be visible yet.
    var justChanged = view.backingOff().contains(Operation.FOLLOW);
    var timeline = standby.position().timeline();
    if (justChanged
        || goal.passive()
        || record.sync().isEmpty()
        || timeline == record.timeline()
        || Divergence.isImpossibleAfter(timeline, record)) {
      return follow;
    }
    if (view.fenceState() != HaView.FenceState.MEASURED) {
      return new Decision.Fence("its WAL position is needed before it can follow " + source);
    }
    if (Divergence.isRuledOut(standby.position(), record)) {
      return view.orders().awaitsTimeline() && !goal.source().ready() ? unready(source) : follow;
    }
    if (!goal.source().ready()) {
      return unready(source);
    }
    return view.rejoin()
        .map(it ->
            switch (it) {
              case FOLLOW -> follow;
              case REWIND, CLONE -> new Stop(false, "the local WAL has diverged from the leader's");
            })
        .orElseGet(() ->
            new Decision.CompareWal(
                source, "the standby may have WAL that " + source + " does not have"));
  }
}
