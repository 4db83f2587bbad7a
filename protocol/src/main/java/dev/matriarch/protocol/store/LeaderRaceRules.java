package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.store.state.RaceVerdict;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How a member competes for a vacant leader key. */
final class LeaderRaceRules {
  private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(1);

  private LeaderRaceRules() {}

  /** Decides whether to campaign. {@code answers} is empty until the members have been asked. */
  static void compete(StoreTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    switch (CandidateCheck.judge(view(turn, answers))) {
      case RaceVerdict.Defer(var because, var leftLog) -> {
        turn.follow(turn.now.plus(RECHECK_INTERVAL), because);
        turn.role = new StoreRole.Following(leftLog);
      }
      case RaceVerdict.Wait(var until, var because) -> turn.follow(until, because);
      case RaceVerdict.Read(var recheckAt) -> {
        turn.readNow();
        turn.follow(recheckAt, "reading the member keys again before the bootstrap");
      }
      case RaceVerdict.Ask() -> {
        turn.role = new StoreRole.Asking();
        if (!turn.calls.contains(StoreCall.ASK)) {
          turn.call(StoreCall.ASK, new StoreEffect.QueryMembers(others(turn)));
          turn.due(StoreCall.ASK, turn.now);
        }
      }
      case RaceVerdict.Campaign(var because) -> acquire(turn, because);
    }
  }

  static RaceView view(StoreTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    return new RaceView(
        turn.self(),
        turn.memory.orElseThrow(),
        turn.local,
        CatchUpRules.continuity(turn.local, turn.catchUp),
        turn.timing(),
        turn.now,
        answers);
  }

  private static Map<NodeId, String> others(StoreTurn turn) {
    var memory = turn.memory.orElseThrow();
    var apis = new HashMap<>(memory.keys().failsafe().value().orElse(Map.of()));
    memory.knownMembers().forEach((node, status) -> apis.put(node, status.apiUrl()));
    apis.remove(turn.self());
    return apis;
  }

  static void answered(StoreTurn turn, Map<NodeId, PeerAnswer> answers) {
    if (!(turn.role instanceof StoreRole.Asking)) {
      return;
    }
    turn.role = new StoreRole.Following(false);
    if (turn.keys().flatMap(StoreKeys::leader).isEmpty() && turn.lease.isPresent()) {
      // If a leader was active after the query was sent, the answers miss its commits. Ask again.
      var isStale =
          turn.memory.orElseThrow().leaderSeenAt().compareTo(turn.dueAt(StoreCall.ASK)) > 0;
      compete(turn, Optional.of(answers).filter(_ -> !isStale));
    }
  }

  private static void acquire(StoreTurn turn, String because) {
    var tenure = Leaderships.next(turn, because);
    turn.role = new StoreRole.Acquiring(tenure);
    var write = acquisition(turn, tenure);
    var changes = new ArrayList<>(write.changes());
    // A standby claims the sync key before it is promoted. A running primary keeps its set.
    turn.keys()
        .flatMap(it -> it.sync().value())
        .filter(_ -> turn.local.primaryOn().isEmpty() && !turn.local.hasNoData())
        .map(it -> SyncKeys.ledBy(turn.self(), it, turn.timing().mode()))
        .ifPresent(it -> changes.add(new StoreChange.PutSync(it)));
    turn.write(StoreCall.LEAD, new StoreWrite(write.conditions(), changes));
  }

  /**
   * The transaction that acquires a vacant leader key. Another member may have been the leader and
   * lost the key again since the last read. It wrote the status key then, so this transaction
   * fails.
   */
  static StoreWrite acquisition(StoreTurn turn, StoreRole.Tenure tenure) {
    var keys = turn.keys().orElseThrow();
    var conditions = new ArrayList<StoreWrite.Condition>();
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.LEADER, 0));
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.STATUS, keys.status().modified()));
    conditions.add(
        new StoreWrite.Condition.Unmodified(StoreKey.FAILSAFE, keys.failsafe().modified()));
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.SYNC, keys.sync().modified()));
    // An operator may have withdrawn the manual failover that this decision relies on.
    conditions.add(
        new StoreWrite.Condition.Unmodified(StoreKey.FAILOVER, keys.failover().modified()));
    if (keys.initialize().modified() == 0) {
      conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.INITIALIZE, 0));
    }
    var changes = new ArrayList<>(leaderChanges(turn, tenure));
    if (keys.failover().value().filter(it -> isForAnother(it, turn.self())).isPresent()) {
      changes.add(new StoreChange.Delete(StoreKey.FAILOVER));
    }
    return new StoreWrite(conditions, changes);
  }

  /**
   * Whether the request is a manual failover to another member. It is deleted, because otherwise it
   * would apply at the next loss of the leader, when far more commits may be lost by it.
   */
  private static boolean isForAnother(FailoverKey request, NodeId self) {
    return request.leader().isEmpty()
        && request.scheduledAt().isEmpty()
        && request.member().filter(it -> !it.equals(self)).isPresent();
  }

  static List<StoreChange> leaderChanges(StoreTurn turn, StoreRole.Tenure tenure) {
    var changes = new ArrayList<StoreChange>();
    changes.add(new StoreChange.PutLeader(turn.self().value(), tenure.lease()));
    changes.add(new StoreChange.PutStatus(StoreRecord.firstReport(turn, tenure)));
    if (turn.local.hasNoData()) {
      // A new cluster must not inherit these keys from an abandoned one.
      changes.add(new StoreChange.Delete(StoreKey.HISTORY));
      changes.add(new StoreChange.Delete(StoreKey.SYNC));
    }
    if (turn.keys().orElseThrow().initialize().value().isEmpty()) {
      changes.add(new StoreChange.Delete(StoreKey.FAILSAFE)); // left by a failed bootstrap
    }
    return changes;
  }

  static void force(StoreTurn turn) {
    var keys = turn.keys();
    if (keys.isEmpty()
        || keys.get().leader().isPresent()
        || turn.calls.contains(StoreCall.LEAD)
        || turn.ownStatus.map(MemberStatus::postgres).isEmpty()) {
      return;
    }
    turn.role = new StoreRole.Forcing();
    turn.write(
        StoreCall.LEAD,
        new StoreWrite(
            List.of(
                new StoreWrite.Condition.Unmodified(StoreKey.LEADER, 0),
                new StoreWrite.Condition.Unmodified(
                    StoreKey.FAILOVER, keys.get().failover().modified())),
            List.of(
                new StoreChange.PutFailover(
                    new FailoverKey(
                        Optional.empty(), Optional.of(turn.self()), Optional.empty())))));
  }
}
