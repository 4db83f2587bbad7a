package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.etcd.state.RaceVerdict;
import dev.matriarch.protocol.etcd.state.WalFetch;
import dev.matriarch.protocol.mode.Mode;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.status.MemberStatus;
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
  static void compete(EtcdTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    var view = view(turn, answers);
    switch (FetchRules.apply(turn, view, CandidateCheck.judge(view))) {
      case RaceVerdict.Fetch(var order) ->
          turn.follow(turn.now.plus(RECHECK_INTERVAL), fetching(turn, order.from()));
      case RaceVerdict.Overtake _ -> throw new IllegalStateException("FetchRules resolves it");
      case RaceVerdict.Defer(var because, var leftLog) -> {
        turn.follow(turn.now.plus(RECHECK_INTERVAL), because);
        turn.role = new EtcdRole.Following(leftLog);
      }
      case RaceVerdict.Wait(var until, var because) -> turn.follow(until, because);
      case RaceVerdict.Read(var recheckAt) -> {
        turn.readNow();
        turn.follow(recheckAt, "reading the member keys again before the bootstrap");
      }
      case RaceVerdict.Ask() -> {
        turn.role = new EtcdRole.Asking();
        if (!turn.calls.contains(EtcdCall.ASK)) {
          turn.call(EtcdCall.ASK, new EtcdEffect.QueryMembers(others(turn)));
          turn.due(EtcdCall.ASK, turn.now);
        }
      }
      case RaceVerdict.Campaign(var because) -> acquire(turn, because);
    }
  }

  private static String fetching(EtcdTurn turn, NodeId from) {
    var text = "fetching the missing WAL from " + from;
    return turn.fetch instanceof WalFetch.ForProof
        ? "%s. If that keeps failing, `matriarch failover --candidate %s` gives up its commits"
            .formatted(text, turn.self())
        : text;
  }

  static RaceView view(EtcdTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    return new RaceView(
        turn.self(),
        turn.memory.orElseThrow(),
        turn.local,
        ContinuityRules.continuity(turn.local, turn.catchUp),
        turn.timing(),
        turn.now,
        answers);
  }

  private static Map<NodeId, String> others(EtcdTurn turn) {
    var memory = turn.memory.orElseThrow();
    var apis = new HashMap<>(memory.keys().failsafe().value().orElse(Map.of()));
    memory.knownMembers().forEach((node, status) -> apis.put(node, status.apiUrl()));
    apis.remove(turn.self());
    return apis;
  }

  static void answered(EtcdTurn turn, Map<NodeId, PeerAnswer> answers) {
    if (!(turn.role instanceof EtcdRole.Asking)) {
      return;
    }
    turn.role = new EtcdRole.Following(false);
    if (turn.keys().flatMap(EtcdKeys::leader).isEmpty() && turn.lease.isPresent()) {
      // If a leader was active after the query was sent, the answers miss its commits. Ask again.
      var isStale =
          turn.memory.orElseThrow().leaderSeenAt().compareTo(turn.dueAt(EtcdCall.ASK)) > 0;
      compete(turn, isStale ? Optional.empty() : Optional.of(answers));
    }
  }

  private static void acquire(EtcdTurn turn, String because) {
    var tenure = Leaderships.next(turn, because);
    turn.role = new EtcdRole.Acquiring(tenure);
    var write = acquisition(turn, tenure);
    var changes = new ArrayList<>(write.changes());
    // A standby claims the sync key before it is promoted. A running primary keeps its set.
    if (turn.local.primaryOn().isEmpty() && !turn.local.hasNoData()) {
      turn.keys()
          .flatMap(it -> it.sync().value())
          .map(it -> SyncKeys.ledBy(view(turn, Optional.empty()), it))
          .ifPresent(it -> changes.add(new EtcdChange.PutSync(it)));
    }
    turn.write(EtcdCall.LEAD, new EtcdWrite(write.conditions(), changes));
  }

  /**
   * The transaction that acquires a vacant leader key. Another member may have been the leader and
   * lost the key again since the last read. It wrote the status key then, so this transaction
   * fails.
   */
  static EtcdWrite acquisition(EtcdTurn turn, EtcdRole.Tenure tenure) {
    var keys = turn.keys().orElseThrow();
    var conditions = new ArrayList<EtcdWrite.Condition>();
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.LEADER, 0));
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.STATUS, keys.status().modified()));
    conditions.add(
        new EtcdWrite.Condition.Unmodified(EtcdKey.FAILSAFE, keys.failsafe().modified()));
    conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.SYNC, keys.sync().modified()));
    // An operator may have withdrawn the manual failover that this decision relies on.
    conditions.add(
        new EtcdWrite.Condition.Unmodified(EtcdKey.FAILOVER, keys.failover().modified()));
    if (keys.initialize().modified() == 0) {
      conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.INITIALIZE, 0));
    }
    var changes = new ArrayList<>(leaderChanges(turn, tenure));
    if (keys.failover().value().filter(it -> isForAnother(it, turn.self())).isPresent()) {
      changes.add(new EtcdChange.Delete(EtcdKey.FAILOVER));
    }
    // Restarted agents know the last leader of a stopped cluster only from the configuration.
    var config = keys.config().value().orElse(Map.of());
    var self = turn.self().value();
    if (keys.mode() == Mode.STOPPED && !Mode.lastLeader(config).equals(Optional.of(self))) {
      conditions.add(new EtcdWrite.Condition.Unmodified(EtcdKey.CONFIG, keys.config().modified()));
      changes.add(new EtcdChange.Configure(Mode.STOPPED.storedIn(config, self)));
    }
    return new EtcdWrite(conditions, changes);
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

  static List<EtcdChange> leaderChanges(EtcdTurn turn, EtcdRole.Tenure tenure) {
    var changes = new ArrayList<EtcdChange>();
    changes.add(new EtcdChange.PutLeader(turn.self().value(), tenure.lease()));
    changes.add(new EtcdChange.PutStatus(EtcdRecord.firstReport(turn, tenure)));
    if (turn.local.hasNoData()) {
      // A new cluster must not inherit these keys from an abandoned one.
      changes.add(new EtcdChange.Delete(EtcdKey.HISTORY));
      changes.add(new EtcdChange.Delete(EtcdKey.SYNC));
    }
    if (turn.keys().orElseThrow().initialize().value().isEmpty()) {
      changes.add(new EtcdChange.Delete(EtcdKey.FAILSAFE)); // left by a failed bootstrap
    }
    return changes;
  }

  /** An earlier agent's key with this member's name is no leader, and is left to expire. */
  static void force(EtcdTurn turn, boolean fetches) {
    var keys = turn.keys();
    var leftOver =
        turn.role instanceof EtcdRole.Following ? turn.ownKey() : Optional.<LeaderKey>empty();
    if (keys.isEmpty()
        || !keys.get().leader().equals(leftOver)
        || turn.calls.contains(EtcdCall.LEAD)
        || turn.ownStatus.map(MemberStatus::postgres).isEmpty()) {
      return;
    }
    var conditions =
        new ArrayList<>(
            leftOver
                .map(turn::leaderConditions)
                .orElse(List.of(new EtcdWrite.Condition.Unmodified(EtcdKey.LEADER, 0))));
    conditions.add(
        new EtcdWrite.Condition.Unmodified(EtcdKey.FAILOVER, keys.get().failover().modified()));
    turn.role = new EtcdRole.Forcing();
    turn.fetch = fetches ? WalFetch.NONE : new WalFetch.Finished();
    turn.write(
        EtcdCall.LEAD,
        new EtcdWrite(
            conditions,
            List.of(
                new EtcdChange.PutFailover(
                    new FailoverKey(
                        Optional.empty(), Optional.of(turn.self()), Optional.empty())))));
  }
}
