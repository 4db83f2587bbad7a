package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.PeerAnswer;
import dev.matriarch.protocol.store.state.RaceVerdict;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How a node acquires and releases the leader key. */
final class LeaderKeyRules {
  /** Others have so long to stand after this node gave the leadership up. */
  private static final Duration REST = Duration.ofSeconds(3);

  private static final Duration ASK_AGAIN = Duration.ofSeconds(1);
  private static final String GIVEN_UP = "this member has stepped down";

  private LeaderKeyRules() {}

  static void look(StoreTurn turn) {
    if (!turn.isUpToDate() || turn.lease.isEmpty() || !turn.isDue(StoreCall.LEAD)) {
      return;
    }
    switch (turn.role) {
      case StoreRole.Following _ -> {
        if (turn.ownKey().isPresent()) {
          resume(turn, turn.ownKey().get());
        } else if (turn.keys().flatMap(StoreKeys::leader).isEmpty()) {
          if (PauseRules.hasEnded(turn)) {
            PauseRules.tellEnd(turn);
            return;
          }
          judge(turn, Optional.empty());
        }
      }
      case StoreRole.Leading leading -> retake(turn, leading);
      case StoreRole.Releasing releasing -> release(turn, releasing);
      case StoreRole.Asking _, StoreRole.Taking _, StoreRole.Ordering _ -> {}
    }
  }

  /** Whether it rests, so that another one leads; it may have tried in vain to be promoted. */
  static boolean rests(StoreState state, Duration now) {
    return state.role() instanceof StoreRole.Following
        && state.because().equals(GIVEN_UP)
        && Optional.ofNullable(state.due().get(StoreCall.LEAD))
            .filter(it -> now.compareTo(it) < 0)
            .isPresent();
  }

  private static void judge(StoreTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    switch (CandidateCheck.judge(view(turn, answers))) {
      case RaceVerdict.KeepBack(var because, var leftLog) -> {
        turn.follow(turn.now.plus(ASK_AGAIN), because);
        turn.role = new StoreRole.Following(leftLog);
      }
      case RaceVerdict.Wait(var until, var because) -> turn.follow(until, because);
      case RaceVerdict.Ask() -> {
        turn.role = new StoreRole.Asking();
        if (!turn.calls.contains(StoreCall.ASK)) {
          turn.call(StoreCall.ASK, new StoreEffect.Ask(others(turn)));
          turn.due(StoreCall.ASK, turn.now);
        }
      }
      case RaceVerdict.Stand(var because) -> take(turn, because);
    }
  }

  private static RaceView view(StoreTurn turn, Optional<Map<NodeId, PeerAnswer>> answers) {
    return new RaceView(
        turn.self(), turn.memory.orElseThrow(), turn.local, turn.timing(), turn.now, answers);
  }

  private static Map<NodeId, String> others(StoreTurn turn) {
    var memory = turn.memory.orElseThrow();
    var apis = new HashMap<>(memory.keys().failsafe().value().orElse(Map.of()));
    memory.company().forEach((node, status) -> apis.put(node, status.apiUrl()));
    apis.remove(turn.self());
    return apis;
  }

  static void answered(StoreTurn turn, Map<NodeId, PeerAnswer> answers) {
    if (!(turn.role instanceof StoreRole.Asking)) {
      return;
    }
    turn.role = new StoreRole.Following(false);
    if (turn.keys().flatMap(StoreKeys::leader).isEmpty() && turn.lease.isPresent()) {
      // What was said before the last leader's sign tells nothing of the commits that came with it.
      var isOld = turn.memory.orElseThrow().signAt().compareTo(turn.dueAt(StoreCall.ASK)) > 0;
      judge(turn, Optional.of(answers).filter(_ -> !isOld));
    }
  }

  private static void take(StoreTurn turn, String because) {
    var reign = Leaderships.next(turn, because);
    turn.role = new StoreRole.Taking(reign);
    var write = taking(turn, reign);
    var changes = new ArrayList<>(write.changes());
    // Before PostgreSQL is promoted; a primary goes on as the set says already.
    turn.keys()
        .flatMap(it -> it.sync().value())
        .filter(_ -> turn.local.primaryOn().isEmpty() && !turn.local.hasNothing())
        .map(it -> SyncKeys.ledBy(turn.self(), it, turn.timing().mode()))
        .ifPresent(it -> changes.add(new StoreChange.Synchronise(it)));
    turn.write(StoreCall.LEAD, new StoreWrite(write.conditions(), changes));
  }

  /** Whoever has led since the keys were read has written the status. */
  private static StoreWrite taking(StoreTurn turn, StoreRole.Reign reign) {
    var keys = turn.keys().orElseThrow();
    var conditions = new ArrayList<StoreWrite.Condition>();
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.LEADER, 0));
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.STATUS, keys.status().modified()));
    conditions.add(
        new StoreWrite.Condition.Unmodified(StoreKey.FAILSAFE, keys.failsafe().modified()));
    conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.SYNC, keys.sync().modified()));
    // An operator may have changed his mind about who is to lead, whatever is lost.
    conditions.add(
        new StoreWrite.Condition.Unmodified(StoreKey.FAILOVER, keys.failover().modified()));
    if (keys.initialize().modified() == 0) {
      conditions.add(new StoreWrite.Condition.Unmodified(StoreKey.INITIALIZE, 0));
    }
    var changes = new ArrayList<>(leading(turn, reign));
    if (keys.failover().value().filter(it -> isForAnother(it, turn.self())).isPresent()) {
      changes.add(new StoreChange.Delete(StoreKey.FAILOVER));
    }
    return new StoreWrite(conditions, changes);
  }

  /**
   * Whoever is to lead whatever is lost is to do so now. Left there, the order would count when
   * nobody leads again, and much more may be lost by then.
   */
  private static boolean isForAnother(FailoverKey order, NodeId self) {
    return order.leader().isEmpty()
        && order.scheduledAt().isEmpty()
        && order.member().filter(it -> !it.equals(self)).isPresent();
  }

  private static List<StoreChange> leading(StoreTurn turn, StoreRole.Reign reign) {
    var changes = new ArrayList<StoreChange>();
    changes.add(new StoreChange.Lead(turn.self().value(), reign.lease()));
    changes.add(new StoreChange.Report(StoreRecord.reportOfHeir(turn, reign)));
    if (turn.local.hasNothing()) {
      // Of a cluster that was given up.
      changes.add(new StoreChange.Delete(StoreKey.HISTORY));
      changes.add(new StoreChange.Delete(StoreKey.SYNC));
    }
    if (turn.keys().orElseThrow().initialize().value().isEmpty()) {
      changes.add(new StoreChange.Delete(StoreKey.FAILSAFE)); // of whoever began to make a cluster
    }
    return changes;
  }

  /** The key has this node's name: from before its agent began, or from a write that was lost. */
  private static void resume(StoreTurn turn, LeaderKey key) {
    var unfit =
        CandidateCheck.unfitness(view(turn, Optional.empty()))
            .or(() ->
                SyncKeys.isLedBy(turn.self(), turn.keys().orElseThrow().sync())
                    ? Optional.empty()
                    : Optional.of("this member may be missing commits"));
    if (unfit.isPresent()) {
      turn.because = "the leader key has this member's name; " + unfit.get();
      // The lease of an earlier life runs out; the present one would not.
      if (turn.local.hasData().isPresent()
          && turn.local.primaryOn().isEmpty()
          && turn.lease.filter(it -> it.id() == key.lease()).isPresent()) {
        turn.role = new StoreRole.Releasing(Optional.empty(), turn.local.position(), false);
      }
      return;
    }
    if (turn.lease.filter(it -> it.id() == key.lease()).isPresent()) {
      // What this node has written earlier under this lease may come in yet.
      turn.lease = Optional.empty();
      turn.due(StoreCall.LEASE, turn.now);
      return;
    }
    if (turn.local.primaryOn().isPresent() && mayOutlive(turn)) {
      turn.because = "PostgreSQL is running under a longer lease, which must run down first";
      return;
    }
    var reign = Leaderships.next(turn, "its agent has begun anew").since(key.created());
    turn.role = new StoreRole.Taking(reign);
    turn.write(StoreCall.LEAD, new StoreWrite(turn.leads(key), leading(turn, reign)));
  }

  /** Whether the guardian may go by a longer lease, perhaps of an earlier life of this agent. */
  private static boolean mayOutlive(StoreTurn turn) {
    var asked = turn.lease.orElseThrow().asked();
    var end = turn.memory.orElseThrow().free(asked);
    var isLonger =
        turn.keys()
            .flatMap(it -> it.status().value())
            .flatMap(StatusKey::lease)
            .filter(it -> it.compareTo(asked) > 0)
            .isPresent();
    return isLonger && !turn.reached(end.minus(asked.dividedBy(2)));
  }

  /**
   * The store has lost the lease, or there is a new one: the primary goes on while it may. A
   * shorter lease waits until the longer one has run down to it, for Patroni's members go by the
   * key alone.
   */
  private static void retake(StoreTurn turn, StoreRole.Leading leading) {
    var reign = leading.reign();
    var lease = turn.lease.orElseThrow().id();
    var isLost = turn.keys().flatMap(StoreKeys::leader).isEmpty();
    if (!isLost && (reign.lease() == lease || mayOutlive(turn))) {
      return;
    }
    var next = isLost ? reign.under(lease).since(0) : reign.under(lease);
    turn.role = new StoreRole.Leading(reign, leading.until(), leading.renewal(), Optional.of(next));
    turn.write(
        StoreCall.LEAD,
        isLost
            ? taking(turn, next)
            : new StoreWrite(turn.leads(turn.ownKey().orElseThrow()), leading(turn, next)));
  }

  static void written(StoreTurn turn, StoreWrite.Outcome outcome) {
    turn.readAnew();
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      turn.wrote(revision);
    }
    switch (turn.role) {
      case StoreRole.Taking(var reign) -> taken(turn, reign, outcome);
      case StoreRole.Leading leading when leading.retake().isPresent() ->
          retaken(turn, leading, leading.retake().get(), outcome);
      case StoreRole.Releasing(var successor, var upTo, var sent) -> {
        var isDecided =
            outcome instanceof StoreWrite.Outcome.Done
                || outcome instanceof StoreWrite.Outcome.Refused;
        if (sent && isDecided) {
          turn.follow(turn.now.plus(REST), GIVEN_UP);
        } else {
          turn.role = new StoreRole.Releasing(successor, upTo, false);
          turn.again(StoreCall.LEAD);
        }
      }
      case StoreRole.Following _,
          StoreRole.Asking _,
          StoreRole.Leading _,
          StoreRole.Ordering _ -> {}
    }
  }

  private static void taken(StoreTurn turn, StoreRole.Reign reign, StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      turn.because = "";
      lead(turn, begun(reign, revision), Duration.ZERO);
    } else {
      turn.follow(
          turn.now,
          outcome instanceof StoreWrite.Outcome.Refused
              ? "the leader key was already taken"
              : "etcd has not confirmed the write of the leader key");
      turn.again(StoreCall.LEAD);
    }
  }

  private static void retaken(
      StoreTurn turn, StoreRole.Leading leading, StoreRole.Reign next, StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      lead(turn, begun(next, revision), leading.until());
    } else {
      turn.role =
          new StoreRole.Leading(
              leading.reign(), leading.until(), leading.renewal(), Optional.empty());
      turn.again(StoreCall.LEAD);
    }
  }

  /** A key that was there keeps the revision at which it was made. */
  private static StoreRole.Reign begun(StoreRole.Reign reign, long revision) {
    return reign.created() == 0 ? reign.since(revision) : reign;
  }

  /** The lease counts once it was renewed. */
  private static void lead(StoreTurn turn, StoreRole.Reign reign, Duration until) {
    turn.role = new StoreRole.Leading(reign, until, Optional.empty(), Optional.empty());
    turn.due(StoreCall.LEASE, turn.now);
    if (turn.isUpToDate()) {
      read(turn); // the answer was late, and what came of the key is known already
    }
  }

  /** The keys may name another leader, or none. */
  static void read(StoreTurn turn) {
    var leader = turn.keys().flatMap(StoreKeys::leader);
    var own = turn.ownKey();
    switch (turn.role) {
      case StoreRole.Leading(var reign, var until, var renewal, var retake) -> {
        if (leader.isPresent() && own.isEmpty()) {
          turn.follow(turn.now, "another member is the leader");
        } else if (own.filter(it -> it.created() != reign.created()).isPresent()) {
          // A write that was lost has come in after all.
          var key = own.get();
          var actual = reign.since(key.created()).under(key.lease());
          turn.role = new StoreRole.Leading(actual, until, Optional.empty(), retake);
        } else if (own.isEmpty() && !mayGoOn(turn, reign, until)) {
          turn.follow(turn.now, "the lease no longer exists in etcd");
        } else {
          turn.role = new StoreRole.Leading(reign, until, renewal, retake);
        }
      }
      case StoreRole.Releasing(_, _, var sent) -> {
        if (!sent && own.isEmpty()) {
          turn.follow(turn.now.plus(REST), GIVEN_UP);
        }
      }
      case StoreRole.Ordering _ when !turn.calls.contains(StoreCall.LEAD) ->
          turn.follow(turn.now, "an operator requested a failover to this member");
      case StoreRole.Following _, StoreRole.Asking _, StoreRole.Taking _, StoreRole.Ordering _ -> {}
    }
  }

  /** Somebody may have led, and have lost the key as well, since this node last heard. */
  private static boolean mayGoOn(StoreTurn turn, StoreRole.Reign reign, Duration until) {
    return turn.local.primaryOn().isPresent()
        && !turn.reached(until)
        && turn.memory.orElseThrow().timeline() <= reign.timeline()
        && SyncKeys.isLedBy(turn.self(), turn.keys().orElseThrow().sync());
  }

  static void giveUp(StoreTurn turn, Optional<NodeId> successor, Optional<Position> upTo) {
    if (turn.role instanceof StoreRole.Leading) {
      turn.role = new StoreRole.Releasing(successor, upTo, false);
      turn.due(StoreCall.LEAD, turn.now);
    }
  }

  private static void release(StoreTurn turn, StoreRole.Releasing releasing) {
    var key = turn.ownKey();
    if (key.isEmpty()) {
      turn.follow(turn.now.plus(REST), GIVEN_UP);
      return;
    }
    var changes = new ArrayList<StoreChange>();
    changes.add(
        new StoreChange.Report(StoreRecord.lastReport(turn, releasing.upTo().map(Position::lsn))));
    // What was asked of this leader is not to be asked of the next one.
    changes.add(
        releasing
            .successor()
            .map(it -> new FailoverKey(Optional.of(turn.self()), Optional.of(it), Optional.empty()))
            .<StoreChange>map(StoreChange.Order::new)
            .orElseGet(() -> new StoreChange.Delete(StoreKey.FAILOVER)));
    changes.add(new StoreChange.Delete(StoreKey.LEADER));
    turn.role = new StoreRole.Releasing(releasing.successor(), releasing.upTo(), true);
    turn.write(StoreCall.LEAD, new StoreWrite(turn.leads(key.get()), changes));
  }

  /** The old lease runs out with the leader's key; the member goes on under a new one. */
  static void resign(StoreTurn turn) {
    if (turn.role instanceof StoreRole.Leading leading) {
      turn.lease = Optional.empty();
      turn.follow(
          leading.until().plus(turn.timing().ttl()),
          "PostgreSQL is not serving clients and could not be stopped");
    }
  }

  static void force(StoreTurn turn) {
    var keys = turn.keys();
    if (keys.isEmpty()
        || keys.get().leader().isPresent()
        || turn.calls.contains(StoreCall.LEAD)
        || turn.own.map(MemberStatus::postgres).isEmpty()) {
      return;
    }
    turn.role = new StoreRole.Ordering();
    turn.write(
        StoreCall.LEAD,
        new StoreWrite(
            List.of(
                new StoreWrite.Condition.Unmodified(StoreKey.LEADER, 0),
                new StoreWrite.Condition.Unmodified(
                    StoreKey.FAILOVER, keys.get().failover().modified())),
            List.of(
                new StoreChange.Order(
                    new FailoverKey(
                        Optional.empty(), Optional.of(turn.self()), Optional.empty())))));
  }
}
