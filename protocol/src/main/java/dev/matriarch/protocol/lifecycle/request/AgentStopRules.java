package dev.matriarch.protocol.lifecycle.request;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.operation.OperationRules;
import dev.matriarch.protocol.lifecycle.procedure.ProcedureRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.PinnedData;
import dev.matriarch.protocol.lifecycle.state.request.AgentStop;
import dev.matriarch.protocol.lifecycle.state.request.PlannedStop;
import dev.matriarch.protocol.lifecycle.stop.PlannedStopRules;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.node.state.HaView;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.postgres.InstanceStatus;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.pooler.PoolerReport;
import dev.matriarch.protocol.sync.SyncSetExit;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;

/** The shutdown of the agent: leave the synchronous set, stop PostgreSQL, release the lease. */
public final class AgentStopRules {
  /** Half a rewind costs a whole clone, so a rewind gets time to finish. */
  private static final Duration REWIND_MAY_END = Duration.ofSeconds(60);

  private AgentStopRules() {}

  public static void asked(NodeTurn turn) {
    turn.stop =
        new AgentStop(true, turn.stop.since(), turn.stop.mayProceed(), turn.members.streaming());
    // A canceled stop would become an immediate one.
    if (!turn.work.is(Operation.REWIND) && !turn.work.is(Operation.STOP)) {
      OperationRules.cancel(turn);
    }
  }

  public static void advance(NodeTurn turn) {
    var stop = turn.stop;
    if (!stop.asked()) {
      return;
    }
    var since = stop.since().orElse(turn.now);
    if (turn.work.is(Operation.REWIND) && turn.hasCome(since.plus(REWIND_MAY_END))) {
      OperationRules.cancel(turn);
    }
    if (stop.mayProceed()) {
      return;
    }
    var node = turn.node();
    var streams =
        node.lease() instanceof LeaseView.Theirs
            && node.postgres().standby().filter(InstanceStatus.Standby::isStreaming).isPresent();
    var me = new Incarnation(node.self(), node.postgres().incarnation().orElse(0L));
    var verdict =
        SyncSetExit.judge(
            node.syncSet().filter(_ -> streams), me, stop.since().map(turn.now::minus));
    var isPreparing = isPreparing(turn);
    var mayProceed = verdict != SyncSetExit.Verdict.WAIT && !isPreparing;
    var streamed = isPreparing ? turn.members.streaming() : stop.streamed();
    turn.stop = new AgentStop(true, Optional.of(since), mayProceed, streamed);
    var hasLed = node.holdsLease() || turn.plannedStop.isPresent();
    switch (hasLed ? SyncSetExit.Verdict.FREE : verdict) {
      case FREE, WAIT -> {}
      case OUT -> turn.info("this member is no longer a synchronous standby; stopping PostgreSQL");
      case OVERDUE ->
          turn.info("this member is still a synchronous standby; stopping PostgreSQL anyway");
    }
  }

  private static boolean isPreparing(NodeTurn turn) {
    return !turn.node().isPaused()
        && PlannedStopRules.await(turn, PlannedStop.Cause.AGENT_STOP, true)
            instanceof PlannedStopRules.Verdict.Wait;
  }

  /** Until its adoption a primary is its owner's, and no other data can become the leader's. */
  public static boolean isUnadopted(NodeState node, HaView view) {
    return new PinnedData(node).awaited().isPresent()
        && node.leader().isEmpty()
        && view.busy().isEmpty()
        && view.instance().runsAsPrimary()
        && !(view.guardianDeadline() instanceof HaView.GuardianDeadline.In);
  }

  /** The best candidate to take over from this member. */
  public static Optional<NodeId> successor(NodeState node) {
    // With etcd, a standby's own report that it streams can be many seconds late.
    var streamed = new HashSet<>(node.stop().streamed());
    node.writes().tenure().ifPresent(it -> streamed.addAll(it.standbys().nodes()));
    return node.ranking().atShutdown(node.self(), node.members().all().values(), streamed);
  }

  /** The agent may exit once PostgreSQL is down, the lease is gone and PgBouncer is resumed. */
  public static void finish(NodeTurn turn, Instance instance) {
    if (!turn.stop.asked()) {
      return;
    }
    var node = turn.node();
    if ((instance.isDown() || node.isForeign(instance))
        && node.work().isIdle()
        && !ProcedureRules.isSwapping(turn)
        && (node.member().witness() || node.postgres().observed().isPresent())
        && !node.holdsLease()
        && node.clients().poolers().stream().noneMatch(PoolerReport::holds)) {
      turn.emitLast(new NodeEffect.Stopped(false));
    }
  }
}
