package dev.matriarch.protocol.lifecycle.leadership;

import dev.matriarch.protocol.election.state.Departure;
import dev.matriarch.protocol.election.state.ElectionView;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.report.ElectionReport;
import dev.matriarch.protocol.lifecycle.server.GuardianWatchRules;
import dev.matriarch.protocol.lifecycle.server.ObservationRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.SwitchoverOrder;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.node.state.Decision;
import dev.matriarch.protocol.node.state.NodeTask;
import dev.matriarch.protocol.node.state.Operation;
import dev.matriarch.protocol.operator.request.SwitchoverRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.TimelineReservation;
import dev.matriarch.protocol.status.Access;
import dev.matriarch.protocol.status.text.DisplayText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the node does when the leadership changes, and what the leader asks of the election. */
public final class LeadershipRules {
  private static final Duration ASK_AGAIN = Duration.ofSeconds(2);

  /**
   * The old primary waits this long before it rejoins. The successor has all WAL, and the work
   * would slow it down if the two share a CPU or a disk.
   */
  private static final Duration SUCCESSOR_FIRST = Duration.ofMillis(400);

  private static final List<Operation> REJOINING =
      List.of(Operation.COMPARE_WAL, Operation.REWIND, Operation.START_STANDBY);

  private LeadershipRules() {}

  /** Returns whether a decision is due. */
  public static boolean heard(NodeTurn turn, ElectionView view) {
    var before = turn.node();
    turn.election = turn.election.heard(view, turn.now);
    var node = turn.node();
    if (before.election().isRenewedBy(view)) {
      turn.emit(new NodeEffect.Renewed(GuardianWatchRules.order(node, turn.now)));
      VirtualIpRules.advance(turn);
      return false;
    }
    if (!config(node).equals(config(before))) {
      turn.dynamic = turn.settings.apply(config(node));
    }
    var isTakenBack = before.isLeftToOperator() && !turn.node().isLeftToOperator();
    // An operator may have edited the files. With nostream, restore_command hides later timelines,
    // and the same leader may begin one.
    if (isTakenBack
        || (node.readings().tags().noStream() && before.timeline() != node.timeline())) {
      turn.tasks = turn.tasks.ask(NodeTask.CONFIGURE);
    }
    // Only the record shows that a stopped directory was promoted manually, and a start would
    // remove the evidence. An operator may have replaced a directory that was left to them.
    if ((before.record().isEmpty() && node.record().isPresent()) || isTakenBack) {
      ObservationRules.observeAgain(turn);
    }
    if (!node.holdsLease()) {
      turn.handover = Optional.empty();
    }
    if (!before.leader().equals(node.leader())) {
      turn.eligibility = turn.eligibility.withCrashes(0);
      turn.retries = turn.retries.allow(Operation.FOLLOW).allowCopy();
      turn.requests = turn.requests.underNewLeader();
      // In synchronous mode a fence or a promotion follows, which reads the position itself.
      if (!node.isSynchronous()) {
        turn.observe();
      }
    }
    // An election may follow, and needs a recent position. A named successor is told of WAL as it
    // arrives.
    var was = before.election().view();
    if (!was.needsPosition()
        && !was.successorAwaitsWal()
        && (view.needsPosition() || (view.successorAwaitsWal() && !node.isNamedSuccessor()))) {
      turn.observe();
    }
    return true;
  }

  private static Map<String, Object> config(NodeState node) {
    return node.record().map(ClusterRecord::config).orElse(node.member().bootstrapConfig());
  }

  /**
   * While the lease is being released, nothing begins that the release could overtake. A request
   * that the election has not processed yet also ends a lease that was regained meanwhile.
   */
  public static boolean isReleasing(NodeTurn turn) {
    var isPending = turn.election.view().releases() < turn.requests.releases();
    return (isPending || !turn.hasCome(turn.requests.releaseAfter())) && turn.node().holdsLease();
  }

  public static void release(NodeTurn turn, Decision.ReleaseLease decision) {
    var failure = turn.writes.verdict().reasonToLeave();
    if (decision.successor().isPresent()) {
      REJOINING.forEach(it -> turn.retries = turn.retries.delay(it, turn.after(SUCCESSOR_FIRST)));
    }
    // This member has the most WAL, and would win again before the successor has fetched it.
    var isUnreachable =
        turn.switchover
                .filter(it -> it.plan().request().kind() == SwitchoverRequest.Kind.FAILOVER)
                .isPresent()
            && turn.node().isSynchronous()
            && decision
                .successor()
                .flatMap(turn.members::of)
                .filter(it -> Access.fails(it, turn.member.id()))
                .isPresent();
    var requested = turn.handover.filter(SwitchoverOrder::isDue).isPresent();
    giveUp(
        turn,
        failure.isPresent() || isUnreachable,
        new NodeEffect.ReleaseLease(
            decision.successor(),
            turn.postgres
                .shutDownAt()
                .or(() ->
                    turn.node().followsSource()
                        ? turn.postgres.data().measured()
                        : Optional.empty()),
            failure.map(DisplayText::stored),
            Optional.of(requested ? Departure.REQUESTED : decision.because()),
            turn.work.stopBegan().map(turn.now::minus)));
  }

  public static void resign(NodeTurn turn) {
    giveUp(turn, true, new NodeEffect.Resign());
  }

  private static void giveUp(NodeTurn turn, boolean backsOff, NodeEffect request) {
    if (backsOff) {
      turn.eligibility = turn.eligibility.backOff(turn.endOfBackOff());
    }
    YieldRules.stepDown(turn);
    ElectionReport.send(turn);
    turn.emit(request);
    // The election receives the new count after the request, and shows it in its view.
    turn.requests = turn.requests.released(turn.now.plus(ASK_AGAIN));
    ElectionReport.send(turn);
  }

  public static void identify(NodeTurn turn, Decision.Identify decision) {
    if (turn.hasCome(turn.requests.identifyAfter())
        && !GuardianWatchRules.delaysAdoption(turn.node())) {
      turn.requests = turn.requests.identified(turn.after(ASK_AGAIN));
      turn.emit(new NodeEffect.Identify(decision.change()));
    }
  }

  /**
   * Adds the actual fork to the history after the promotion. The election has only recorded where
   * the timeline was to begin.
   */
  public static void recordFork(NodeTurn turn) {
    if (!turn.hasCome(turn.requests.forkAfter())
        || !(turn.node().lease() instanceof LeaseView.Mine(_, _, var record))
        || turn.postgres.primary().filter(it -> it.timeline() == record.timeline()).isEmpty()) {
      return;
    }
    var entry =
        record.history().stream().filter(it -> it.timeline() == record.timeline()).findFirst();
    // With etcd, the entry is lost if the agent restarted before it recorded the fork.
    var isLost =
        entry.isEmpty()
            && (record.reservesTimelines()
                ? TimelineReservation.isOpen(record)
                : record.timeline() > 1);
    if (isLost || entry.filter(it -> it.at().isEmpty()).isPresent()) {
      turn.requests = turn.requests.forkRecorded(turn.after(ASK_AGAIN));
      turn.emit(new NodeEffect.RecordFork(record.timeline(), entry.map(HistoryEntry::fork)));
    }
  }
}
