package dev.matriarch.protocol.lifecycle.server;

import dev.matriarch.protocol.lifecycle.standby.FeedRules;
import dev.matriarch.protocol.lifecycle.standby.StallRules;
import dev.matriarch.protocol.lifecycle.standby.UpstreamRules;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.server.Logins;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.node.writepath.WritePathRules;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.postgres.Observation;
import java.util.Optional;

/** What follows from observing PostgreSQL and its processes. */
public final class ObservationRules {
  private ObservationRules() {}

  /**
   * Takes in an observation.
   *
   * @param runs the guardian's postmaster exists, so PostgreSQL runs whatever its files say
   */
  public static void observed(NodeTurn turn, Observation look, boolean runs) {
    if (look.epoch() < turn.work.epoch()) {
      if (turn.work.isIdle()) {
        turn.observe(); // otherwise the operation ends with one
      }
      return;
    }
    var node = turn.node();
    var newest = turn.postgres.observed().map(look::notBehind).orElse(look);
    var observation = runs ? newest.with(running(node, newest.seen())) : newest;
    if (turn.work.isIdle()
        && turn.postgres
            .observed()
            .filter(it -> !it.postmaster().equals(look.postmaster()))
            .isPresent()) {
      invalidate(turn); // an operator has started or stopped the server
    }
    var streaming = streams(observation, node.timeline());
    turn.members = turn.members.looked(node.leaderStatus());
    // A delayed replica connects to a new upstream only when it has replayed what it holds.
    var isFed = streaming || (FeedRules.isPassive(node) && isDelaying(observation));
    turn.postgres = turn.postgres.with(observation, turn.work.isIdle(), isFed, turn.now);
    if (turn.work.is(Operation.PROMOTE)) {
      // Standbys follow by the position that was elected, which replay may not have reached.
      turn.postgres = turn.postgres.with(node.postgres().data());
    }
    if (streaming) {
      turn.failures = turn.failures.roleReached();
      turn.rejoining = turn.rejoining.streaming();
    }
    StallRules.observed(turn);
    UpstreamRules.observed(turn);
    PromotionRules.advance(turn);
    switch (observation.seen()) {
      case Observation.Seen.Up _ -> {
        turn.work = turn.work.settled(true);

        if (turn.postgres.isSteady(turn.now)) {
          turn.eligibility = turn.eligibility.withCrashes(0);
        }
      }
      case Observation.Seen.Down _,
          Observation.Seen.NoData _,
          Observation.Seen.Unusable _,
          Observation.Seen.Killed _ -> {
        turn.work = turn.work.settled(false);
        foundDown(turn, false);
      }
      case Observation.Seen.Starting(_, var asPrimary, _) ->
          turn.work = asPrimary ? turn.work : turn.work.settled(!observation.shuttingDown());
      case Observation.Seen.Promoting _, Observation.Seen.Unresponsive _ -> {}
    }
  }

  /** Forgets what was observed of a stopped directory, so that no start is based on it. */
  public static void observeAgain(NodeTurn turn) {
    if (turn.work.isIdle()) {
      turn.work = turn.work.nextEpoch();
      if (turn.postgres
          .observed()
          .filter(it -> it.seen() instanceof Observation.Seen.Down)
          .isPresent()) {
        invalidate(turn);
      }
      turn.observe();
    }
  }

  /** Other data is in the data directory, so all earlier observations are out of date. */
  public static void directoryChanged(NodeTurn turn) {
    turn.work = turn.work.nextEpoch();
    turn.postgres = turn.postgres.changed();
    invalidate(turn);
    turn.observe();
  }

  /** Forgets the position after anything that may have shortened or replaced the WAL. */
  public static void invalidate(NodeTurn turn) {
    // A stop in progress has read the final position itself.
    var data = turn.postgres.data();
    turn.postgres =
        turn.postgres
            .with(Optional.empty())
            .with(turn.postgres.shutDown().isPresent() ? data : data.invalidated());
    turn.walFence = turn.walFence.unmeasured();
  }

  private static Observation.Seen running(NodeState node, Observation.Seen seen) {
    return switch (seen) {
      case Observation.Seen.Down _, Observation.Seen.NoData _, Observation.Seen.Unusable _ ->
          new Observation.Seen.Unresponsive(
              Optional.empty(),
              "the postmaster is running, but the data directory does not show it",
              node.postgres().wasPrimary() || node.work().becomingPrimaryOn().isPresent());
      case Observation.Seen.Up _,
          Observation.Seen.Starting _,
          Observation.Seen.Promoting _,
          Observation.Seen.Unresponsive _,
          Observation.Seen.Killed _ ->
          seen;
    };
  }

  /**
   * Whether the standby streams {@code timeline} or a later one. A diverged standby streams an
   * earlier timeline up to the fork each time that it retries.
   */
  private static boolean streams(Observation observation, int timeline) {
    return observation.seen() instanceof Observation.Seen.Up(var status, _)
        && status.role() instanceof InstanceStatus.Standby standby
        && standby.isStreaming()
        && standby.walReceiver().filter(it -> it.timeline() >= timeline).isPresent();
  }

  private static boolean isDelaying(Observation observation) {
    return observation
        .status()
        .filter(
            it -> it.role() instanceof InstanceStatus.Standby standby && standby.replayDelayed())
        .isPresent();
  }

  public static void shutDown(NodeTurn turn, String systemIdentifier, Position checkpoint) {
    if (turn.work.is(Operation.STOP)) {
      turn.postgres =
          turn.postgres.shutDown(
              new Observation.Seen.Down(
                  systemIdentifier, checkpoint, Instance.Shutdown.PRIMARY_CLEAN));
    }
  }

  public static void exited(NodeTurn turn, boolean byGuardian) {
    turn.health = turn.health.with(Logins.NONE);
    foundDown(turn, byGuardian);
    invalidate(turn);
    turn.work = turn.work.nextEpoch();
    turn.observe();
  }

  /** A primary has crashed unless an operation or the end of the lease stopped it. */
  private static void foundDown(NodeTurn turn, boolean byGuardian) {
    if (turn.work.isIdle() && turn.postgres.wasPrimary()) {
      turn.postgres = turn.postgres.exited();
      if (!byGuardian) {
        countCrash(turn);
      }
    }
  }

  public static void countCrash(NodeTurn turn) {
    var crashes = turn.eligibility.crashes();
    if (crashes + 1 >= HaView.CRASHES_MAX) {
      turn.eligibility = turn.eligibility.backOff(turn.endOfBackOff());
    }
    turn.eligibility =
        turn.eligibility.withCrashes(
            WritePathRules.crashesAfter(crashes, turn.writes.isDiskFull()));
  }
}
