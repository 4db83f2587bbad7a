package dev.matriarch.protocol.node;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.Decision.Stay;
import dev.matriarch.protocol.node.state.Decision.Stop;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance.Absent;
import dev.matriarch.protocol.postgres.Instance.Empty;
import dev.matriarch.protocol.postgres.Instance.Killed;
import dev.matriarch.protocol.postgres.Instance.Primary;
import dev.matriarch.protocol.postgres.Instance.Promoting;
import dev.matriarch.protocol.postgres.Instance.Shutdown;
import dev.matriarch.protocol.postgres.Instance.Silent;
import dev.matriarch.protocol.postgres.Instance.Standby;
import dev.matriarch.protocol.postgres.Instance.Starting;
import dev.matriarch.protocol.postgres.Instance.Stopped;
import dev.matriarch.protocol.postgres.Instance.Unseen;
import dev.matriarch.protocol.postgres.Instance.Unusable;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.timeline.Divergence;
import dev.matriarch.protocol.timeline.Rejoin;
import java.util.Optional;

/** What a node does while another one leads: it gets, and stays, behind that leader. */
final class FollowerRules {
  private FollowerRules() {}

  static Decision decide(HaView view, NodeId leader, ClusterRecord record) {
    return switch (view.instance()) {
      case Unseen _ -> new Stay(HaPolicy.LOOKING);
      case Absent _ -> new Stay("this member is a witness; the leader is " + leader);
      case Empty(var remains, _, _) ->
          view.leaderReady() && record.systemIdentifier().isPresent()
              ? new Decision.Clone(
                  leader,
                  remains ? "the previous attempt did not finish" : "the data directory is empty")
              : new Stay(
                  "the data directory is empty; waiting for the leader %s to be ready"
                      .formatted(leader));
      case Unusable(var reason) -> new Stay(reason);
      case Stopped stopped -> stoppedBehind(view, leader, record, stopped);
      case Killed _ -> new Stay(HaPolicy.KILLED);
      case Starting(_, var asPrimary) ->
          asPrimary ? primaryBehind(view, leader, record) : startingBehind(view, leader, record);
      case Promoting _ -> new Stop(true, leader + " is the leader");
      case Primary _ -> primaryBehind(view, leader, record);
      case Standby standby -> standbyBehind(view, leader, record, standby);
      case Silent(_, var primary, _) ->
          primary ? primaryBehind(view, leader, record) : new Stay("PostgreSQL does not respond");
    };
  }

  private static Decision primaryBehind(HaView view, NodeId leader, ClusterRecord record) {
    return record.systemIdentifier().isEmpty() && !HaPolicy.wasManaged(view)
        ? new Stay(waitingForFounder(leader))
        : new Stop(true, leader + " is the leader");
  }

  private static String waitingForFounder(NodeId leader) {
    return "waiting for %s to bootstrap or adopt the cluster".formatted(leader);
  }

  private static Decision stoppedBehind(
      HaView view, NodeId leader, ClusterRecord record, Stopped stopped) {
    if (record.systemIdentifier().isEmpty()) {
      return new Stay(waitingForFounder(leader));
    }
    if (stopped.history() == Shutdown.STANDBY
        && stopped.timeline() == record.timeline()
        && !view.rejoin().equals(Optional.of(Rejoin.CLONE))) {
      return follow(view, leader);
    }
    if (!view.leaderReady()) {
      return new Stay("waiting for the leader %s to be ready".formatted(leader));
    }
    if (stopped.history() == Shutdown.PRIMARY_UNCLEAN
        && !view.rejoin().equals(Optional.of(Rejoin.CLONE))) {
      return new Decision.RecoverCrash("this former primary was not shut down cleanly");
    }
    return view.rejoin()
        .map(it -> rejoin(view, it, leader, endIsKnown(stopped, record)))
        .orElseGet(() -> new Decision.Judge(leader, "%s is the leader".formatted(leader)));
  }

  /** The control file of a standby tells no more than the least that it holds. */
  private static boolean endIsKnown(Stopped stopped, ClusterRecord record) {
    return stopped.history() != Shutdown.STANDBY || record.sync().isEmpty();
  }

  /**
   * One that was started without anybody to follow may need the leader to become consistent, and so
   * may one that was rewound to a leader that is gone. In synchronous mode the fence has seen to
   * the second.
   */
  private static Decision startingBehind(HaView view, NodeId leader, ClusterRecord record) {
    var followsAnother =
        record.sync().isEmpty() && view.told().filter(it -> !it.equals(leader)).isPresent();
    return (view.sealed() != HaView.Seal.OPEN || followsAnother)
            && view.leaderAddressed()
            && view.numbered()
            && record.systemIdentifier().isPresent()
        ? new Decision.Follow(leader, "%s is the leader".formatted(leader))
        : new Stay("PostgreSQL is starting");
  }

  /**
   * What a standby confirms counts for the number in its directory. A node whose voter lost its
   * store may have promised, and forgotten, that these data follow nobody: it gets another first.
   */
  private static Decision follow(HaView view, NodeId leader) {
    if (!view.numbered()) {
      return unnumbered();
    }
    return view.leaderAddressed()
        ? new Decision.StartStandby(Optional.of(leader), "%s is the leader".formatted(leader))
        : unaddressed(leader);
  }

  private static Decision unnumbered() {
    return new Stay("waiting for the data directory's ID to be registered");
  }

  private static Decision unaddressed(NodeId leader) {
    return new Stay("waiting for %s to report its PostgreSQL address".formatted(leader));
  }

  private static Decision rejoin(HaView view, Rejoin rejoin, NodeId leader, boolean endIsKnown) {
    return switch (rejoin) {
      case FOLLOW ->
          endIsKnown
              ? follow(view, leader)
              : new Decision.StartStandby(
                  Optional.empty(),
                  "its WAL position is needed before it can follow %s".formatted(leader));
      case REWIND -> new Decision.Rewind(leader, "the local WAL must match the leader's history");
      case CLONE ->
          new Decision.Clone(
              leader, "the data directory can neither follow the leader nor be rewound");
    };
  }

  private static Decision standbyBehind(
      HaView view, NodeId leader, ClusterRecord record, Standby standby) {
    if (record.systemIdentifier().isEmpty()) {
      return new Stay(waitingForFounder(leader));
    }
    if (view.tooSmall()) {
      return HaPolicy.tooSmall();
    }
    if (!standby.upstream().equals(Optional.of(leader)) && !view.numbered()) {
      return unnumbered();
    }
    if (view.early().isPresent() && standby.position().timeline() == record.timeline()) {
      return behindSuccessor(view.early().get(), standby);
    }
    if (!standby.upstream().equals(Optional.of(leader))) {
      return view.leaderAddressed()
          ? redirected(view, leader, record, standby)
          : unaddressed(leader);
    }
    var waits = standby.notStreamingFor().compareTo(view.patience().brokenStream()) < 0;
    if (!view.leaderReady() || (waits && !view.isKnownToDiverge(standby, record))) {
      return Stay.asStandby(view.self(), leader);
    }
    return view.rejoin()
        .<Decision>map(it ->
            switch (it) {
              case FOLLOW -> new Stay("not streaming from %s yet".formatted(leader));
              case REWIND -> new Stop(false, "the local WAL has diverged from the leader's");
              case CLONE -> new Stop(false, "the data directory cannot follow the leader");
            })
        .orElseGet(() -> new Decision.Judge(leader, "the standby is not streaming"));
  }

  private static Decision behindSuccessor(NodeId successor, Standby standby) {
    return standby.upstream().equals(Optional.of(successor))
        ? new Stay("following %s, which is about to become the leader".formatted(successor))
        : new Decision.Follow(successor, "%s is about to become the leader".formatted(successor));
  }

  /**
   * In synchronous mode nobody follows with WAL that the leader has not. PostgreSQL would not let
   * it stream for long, but its first word to the leader is how far it has replayed (walreceiver.c,
   * WalReceiverMain), which would confirm commits that it does not have.
   */
  private static Decision redirected(
      HaView view, NodeId leader, ClusterRecord record, Standby standby) {
    var follow = new Decision.Follow(leader, "%s is the leader".formatted(leader));
    // That it was told so a moment ago may not show yet.
    var isTold = view.resting().contains(Operation.FOLLOW);
    var timeline = standby.position().timeline();
    if (isTold
        || record.sync().isEmpty()
        || timeline == record.timeline()
        || Divergence.isImpossibleAfter(timeline, record)) {
      return follow;
    }
    if (view.sealed() != HaView.Seal.MEASURED) {
      return new Decision.Fence(
          "its WAL position is needed before it can follow %s".formatted(leader));
    }
    if (Divergence.isRuledOut(standby.position(), record)) {
      return follow;
    }
    if (!view.leaderReady()) {
      return new Stay("waiting for the leader %s to be ready".formatted(leader));
    }
    return view.rejoin()
        .map(it ->
            switch (it) {
              case FOLLOW -> follow;
              case REWIND, CLONE -> new Stop(false, "the local WAL has diverged from the leader's");
            })
        .orElseGet(() ->
            new Decision.Judge(
                leader, "the standby may have WAL that %s does not have".formatted(leader)));
  }
}
