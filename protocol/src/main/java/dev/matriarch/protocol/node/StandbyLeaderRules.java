package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.ReleaseLease;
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
import dev.matriarch.protocol.record.TimelineReservation;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.Optional;

/**
 * The decision table for {@link Goal.StandbyLeader}: demotes a primary, and makes PostgreSQL a
 * standby of the source cluster. An unreachable source is never a reason to promote or to clone.
 */
final class StandbyLeaderRules {
  private static final String WHY = "this member leads a standby cluster";
  private static final String DEMOTING = "demoting the cluster";

  private StandbyLeaderRules() {}

  static Decision decide(HaView view, Goal.StandbyLeader goal) {
    var record = goal.record();
    var source = goal.source().id();
    return switch (view.instance()) {
      case Unobserved _, Absent _, Unusable _, Killed _, Promoting _, Unresponsive _ ->
          HaPolicy.withLease(view, record);
      // It keeps the lease: if the source has diverged, the next leader would lose its data too.
      case Empty _ when record.sync().isEmpty() ->
          new Decision.Clone(source, true, "the data directory is empty");
      case Empty _ -> HaPolicy.withLease(view, record);
      case Primary _ ->
          record.systemIdentifier().isPresent() && goal.missingCopies() == 0
              ? new Stop(false, DEMOTING)
              : HaPolicy.withLease(view, record);
      case Stopped stopped -> stopped(view, goal, stopped);
      case Starting _ ->
          view.fenceState() == HaView.FenceState.OPEN
              ? new Stay("PostgreSQL is starting on the leader")
              : HaPolicy.withLease(view, record);
      case Standby standby -> standby(view, goal, standby);
    };
  }

  private static Decision stopped(HaView view, Goal.StandbyLeader goal, Stopped stopped) {
    var source = goal.source().id();
    if (goal.handover().isPresent() && stopped.history() != Shutdown.PRIMARY_UNCLEAN) {
      return HaPolicy.handOver(goal.handover().get());
    }
    if (view.backingOff().contains(Operation.START_STANDBY)) {
      return new ReleaseLease(view.successor(), "PostgreSQL could not be started");
    }
    return switch (view.rejoin().orElse(Rejoin.FOLLOW)) {
      case FOLLOW -> new Decision.StartStandby(Optional.empty(), WHY);
      case REWIND -> new Decision.Rewind(source, "the local WAL must match the source's history");
      case CLONE ->
          new Decision.Clone(
              source, true, "the data directory can neither follow the source nor be rewound");
    };
  }

  private static Decision standby(HaView view, Goal.StandbyLeader goal, Standby standby) {
    var record = goal.record();
    var timeline = standby.position().timeline();
    if (record.systemIdentifier().isEmpty()) {
      return new Decision.Identify(standby.systemIdentifier(), 0, WHY);
    }
    // Fenced standbys follow the winner of a synchronous election only once it is promoted.
    if (view.needsHigherLimits() || (record.sync().isPresent() && timeline < record.timeline())) {
      return HaPolicy.withLease(view, record);
    }
    var needsEnd =
        record.sync().isPresent() || (goal.handover().isPresent() && !goal.source().isDelayed());
    if (needsEnd && view.fenceState() != HaView.FenceState.MEASURED) {
      return new Decision.Fence("the other members must reach the end of the local WAL");
    }
    if (goal.handover().isPresent()) {
      return HaPolicy.handOver(goal.handover().get());
    }
    if (record.sync().isPresent()) {
      return new Stay(DEMOTING + ": waiting for the synchronous standbys to receive all WAL");
    }
    return TimelineReservation.isUsedUp(record, timeline)
        ? new ReleaseLease(
            Optional.of(view.self()), "an election reserves a timeline for a promotion")
        : following(view, goal.source().id(), standby);
  }

  private static Decision following(HaView view, NodeId source, Standby standby) {
    if (!view.configuredUpstream().equals(Optional.of(source))) {
      return new Decision.Follow(source, WHY);
    }
    if (view.rejoin().filter(it -> it != Rejoin.FOLLOW).isPresent()) {
      return new Stop(false, "the data directory cannot follow the source as it is");
    }
    var isBroken = standby.notStreamingFor().compareTo(view.timeLimits().brokenStream()) >= 0;
    return isBroken && view.rejoin().isEmpty()
        ? new Decision.CompareWal(source, "the standby leader is not streaming")
        : Stay.asStandbyLeader(view.self());
  }
}
