package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/** How a member holds and releases the leader key; {@link LeaderRaceRules} competes for it. */
final class LeaderKeyRules {

  private static final String STEPPED_DOWN = "this member has stepped down";

  private LeaderKeyRules() {}

  static void startDueCalls(EtcdTurn turn) {
    if (!turn.isUpToDate() || turn.lease.isEmpty() || !turn.isDue(EtcdCall.LEAD)) {
      return;
    }
    switch (turn.role) {
      case EtcdRole.Following _ -> {
        if (turn.ownKey().isPresent()) {
          resume(turn, turn.ownKey().get());
        } else if (turn.keys().flatMap(EtcdKeys::leader).isEmpty()) {
          if (EtcdPauseRules.hasEnded(turn)) {
            EtcdPauseRules.clearUnbound(turn);
            return;
          }
          LeaderRaceRules.compete(turn, Optional.empty());
        }
      }
      case EtcdRole.Leading leading -> retake(turn, leading);
      case EtcdRole.Releasing releasing -> release(turn, releasing);
      case EtcdRole.Asking _, EtcdRole.Acquiring _, EtcdRole.Forcing _ -> {}
    }
  }

  /**
   * Whether this member has just stepped down, perhaps after a failed promotion. The others must
   * not defer to it then.
   */
  static boolean isBackingOff(EtcdMachineState state, Duration now) {
    return state.role() instanceof EtcdRole.Following
        && state.because().equals(STEPPED_DOWN)
        && Optional.ofNullable(state.due().get(EtcdCall.LEAD))
            .filter(it -> now.compareTo(it) < 0)
            .isPresent();
  }

  /**
   * Handles a leader key with this member's name while it is not the leader. The key is from before
   * an agent restart, or from a write that timed out.
   */
  private static void resume(EtcdTurn turn, LeaderKey key) {
    var view = LeaderRaceRules.view(turn, Optional.empty());
    var unfit =
        CandidateCheck.unfitness(view)
            .or(() ->
                SyncKeys.isLedBy(turn.self(), turn.keys().orElseThrow().sync())
                    ? Optional.empty()
                    : Optional.of("this member may be missing commits"));
    if (unfit.isPresent()) {
      turn.because = "the leader key has this member's name; " + unfit.get();
      // An earlier agent's lease expires by itself. The current one is renewed, so delete the key.
      if (turn.local.hasData().isPresent()
          && turn.local.primaryOn().isEmpty()
          && turn.lease.filter(it -> it.id() == key.lease()).isPresent()) {
        turn.role =
            new EtcdRole.Releasing(
                Optional.empty(), turn.local.position(), Optional.empty(), false);
      }
      return;
    }
    if (turn.lease.filter(it -> it.id() == key.lease()).isPresent()) {
      // Delayed writes under this lease may still be applied. A new lease invalidates them.
      turn.lease = Optional.empty();
      turn.due(EtcdCall.LEASE, turn.now);
      return;
    }
    if (turn.local.primaryOn().isEmpty() && CandidateCheck.isForced(view)) {
      // This may be a replacement host, and the earlier one's primary may still be running.
      turn.because = "the manual failover waits until the earlier agent's leader key expires";
      return;
    }
    if (turn.local.primaryOn().isPresent() && hasLongerDeadline(turn)) {
      turn.because = "PostgreSQL is running under a longer lease, which must run down first";
      return;
    }
    var tenure = Leaderships.next(turn, "its agent has begun anew").since(key.created());
    turn.role = new EtcdRole.Acquiring(tenure);
    turn.write(
        EtcdCall.LEAD,
        new EtcdWrite(turn.leaderConditions(key), LeaderRaceRules.leaderChanges(turn, tenure)));
  }

  /**
   * Whether the guardian may still have the deadline of a longer lease, perhaps from before an
   * agent restart.
   */
  private static boolean hasLongerDeadline(EtcdTurn turn) {
    var asked = turn.lease.orElseThrow().asked();
    var isLonger =
        turn.keys()
            .flatMap(it -> it.status().value())
            .flatMap(StatusKey::lease)
            .filter(it -> it.compareTo(asked) > 0)
            .isPresent();
    return isLonger && !turn.reached(guardianDeadline(turn, asked).minus(asked.dividedBy(2)));
  }

  /**
   * The latest deadline that the guardian may have or still get. A leader knows it. The expiry in
   * etcd is later by the allowance for clock drift, which can exceed half of a much shorter lease.
   */
  private static Duration guardianDeadline(EtcdTurn turn, Duration asked) {
    if (turn.role instanceof EtcdRole.Leading(_, var until, var renewal, _) && !until.isZero()) {
      return renewal
          .map(EtcdRole.Renewal::until)
          .filter(it -> it.compareTo(until) > 0)
          .orElse(until);
    }
    return turn.memory.orElseThrow().leaseExpiry(asked);
  }

  /**
   * Rewrites the leader key after etcd has lost the lease or this member has a new one. The primary
   * keeps running until its deadline meanwhile. A shorter lease is attached only when the longer
   * one has run down, because Patroni takes over as soon as the key expires.
   */
  private static void retake(EtcdTurn turn, EtcdRole.Leading leading) {
    var tenure = leading.tenure();
    var lease = turn.lease.orElseThrow().id();
    var isLost = turn.keys().flatMap(EtcdKeys::leader).isEmpty();
    if (!isLost && (tenure.lease() == lease || hasLongerDeadline(turn))) {
      return;
    }
    var next = isLost ? tenure.under(lease).since(0) : tenure.under(lease);
    turn.role = new EtcdRole.Leading(tenure, leading.until(), leading.renewal(), Optional.of(next));
    turn.write(
        EtcdCall.LEAD,
        isLost
            ? LeaderRaceRules.acquisition(turn, next)
            : new EtcdWrite(
                turn.leaderConditions(turn.ownKey().orElseThrow()),
                LeaderRaceRules.leaderChanges(turn, next)));
  }

  static void written(EtcdTurn turn, EtcdWrite.Outcome outcome) {
    turn.readNow();
    if (outcome instanceof EtcdWrite.Outcome.Done(var revision, _)) {
      turn.wrote(revision);
    }
    switch (turn.role) {
      case EtcdRole.Acquiring(var tenure) -> onAcquired(turn, tenure, outcome);
      case EtcdRole.Leading leading when leading.retake().isPresent() ->
          onReacquired(turn, leading, leading.retake().get(), outcome);
      case EtcdRole.Releasing(var successor, var walEnd, var reason, var sent) -> {
        var isDecided =
            outcome instanceof EtcdWrite.Outcome.Done
                || outcome instanceof EtcdWrite.Outcome.Refused;
        if (sent && isDecided) {
          turn.follow(turn.now.plus(ElectionTiming.ETCD_STEP_DOWN_BACKOFF), STEPPED_DOWN);
        } else {
          turn.role = new EtcdRole.Releasing(successor, walEnd, reason, false);
          turn.retryLater(EtcdCall.LEAD);
        }
      }
      case EtcdRole.Following _, EtcdRole.Asking _, EtcdRole.Leading _, EtcdRole.Forcing _ -> {}
    }
  }

  private static void onAcquired(EtcdTurn turn, EtcdRole.Tenure tenure, EtcdWrite.Outcome outcome) {
    if (outcome instanceof EtcdWrite.Outcome.Done(var revision, _)) {
      turn.because = "";
      lead(turn, begun(tenure, revision), Duration.ZERO);
    } else {
      turn.follow(
          turn.now,
          outcome instanceof EtcdWrite.Outcome.Refused
              ? "the leader key was already taken"
              : "etcd has not confirmed the write of the leader key");
      turn.retryLater(EtcdCall.LEAD);
    }
  }

  private static void onReacquired(
      EtcdTurn turn, EtcdRole.Leading leading, EtcdRole.Tenure next, EtcdWrite.Outcome outcome) {
    if (outcome instanceof EtcdWrite.Outcome.Done(var revision, _)) {
      lead(turn, begun(next, revision), leading.until());
    } else {
      turn.role =
          new EtcdRole.Leading(
              leading.tenure(), leading.until(), leading.renewal(), Optional.empty());
      turn.retryLater(EtcdCall.LEAD);
    }
  }

  /** Overwriting an existing key does not change its create revision. */
  private static EtcdRole.Tenure begun(EtcdRole.Tenure tenure, long revision) {
    return tenure.created() == 0 ? tenure.since(revision) : tenure;
  }

  /**
   * Becomes the leader. Acquiring the key does not extend {@code until}; only a confirmed renewal
   * does.
   */
  private static void lead(EtcdTurn turn, EtcdRole.Tenure tenure, Duration until) {
    turn.role = new EtcdRole.Leading(tenure, until, Optional.empty(), Optional.empty());
    turn.due(EtcdCall.LEASE, turn.now);
    if (turn.isUpToDate()) {
      read(turn); // a read has overtaken the response, and the key may be gone again
    }
  }

  /** Adjusts this member's role to the keys that were just read. */
  static void read(EtcdTurn turn) {
    var leader = turn.keys().flatMap(EtcdKeys::leader);
    var own = turn.ownKey();
    switch (turn.role) {
      case EtcdRole.Leading(var tenure, var until, var renewal, var retake) -> {
        if (leader.isPresent() && own.isEmpty()) {
          turn.follow(turn.now, "another member is the leader");
        } else if (own.filter(it -> it.created() != tenure.created()).isPresent()) {
          // A write of the leader key that timed out was applied after all.
          var key = own.get();
          var actual = tenure.since(key.created()).under(key.lease());
          turn.role = new EtcdRole.Leading(actual, until, Optional.empty(), retake);
        } else if (own.isEmpty() && !mayReacquire(turn, tenure, until)) {
          turn.follow(turn.now, "the lease no longer exists in etcd");
        } else {
          turn.role = new EtcdRole.Leading(tenure, until, renewal, retake);
        }
      }
      case EtcdRole.Releasing(_, _, _, var sent) -> {
        if (!sent && own.isEmpty()) {
          turn.follow(turn.now.plus(ElectionTiming.ETCD_STEP_DOWN_BACKOFF), STEPPED_DOWN);
        }
      }
      case EtcdRole.Forcing _ when !turn.calls.contains(EtcdCall.LEAD) ->
          turn.follow(turn.now, "an operator requested a failover to this member");
      case EtcdRole.Following _, EtcdRole.Asking _, EtcdRole.Acquiring _, EtcdRole.Forcing _ -> {}
    }
  }

  /**
   * Whether a leader whose key has disappeared may acquire it again. Another member may have been
   * the leader between two reads, which the timeline or the sync key then shows.
   */
  private static boolean mayReacquire(EtcdTurn turn, EtcdRole.Tenure tenure, Duration until) {
    return turn.local.primaryOn().isPresent()
        && !turn.reached(until)
        && turn.memory.orElseThrow().timeline() <= tenure.timeline()
        && SyncKeys.isLedBy(turn.self(), turn.keys().orElseThrow().sync());
  }

  static void stepDown(
      EtcdTurn turn,
      Optional<NodeId> successor,
      Optional<Position> walEnd,
      Optional<String> reason) {
    if (turn.role instanceof EtcdRole.Leading) {
      turn.role = new EtcdRole.Releasing(successor, walEnd, reason, false);
      turn.due(EtcdCall.LEAD, turn.now);
    }
  }

  private static void release(EtcdTurn turn, EtcdRole.Releasing releasing) {
    var key = turn.ownKey();
    if (key.isEmpty()) {
      turn.follow(turn.now.plus(ElectionTiming.ETCD_STEP_DOWN_BACKOFF), STEPPED_DOWN);
      return;
    }
    var changes = new ArrayList<EtcdChange>();
    changes.add(
        new EtcdChange.PutStatus(
            EtcdRecord.lastReport(turn, releasing.upTo().map(Position::lsn), releasing.reason())));
    // Name the successor, or remove the request so that it does not apply to the next leader.
    changes.add(
        releasing
            .successor()
            .map(it -> new FailoverKey(Optional.of(turn.self()), Optional.of(it), Optional.empty()))
            .<EtcdChange>map(EtcdChange.PutFailover::new)
            .orElseGet(() -> new EtcdChange.Delete(EtcdKey.FAILOVER)));
    changes.add(new EtcdChange.Delete(EtcdKey.LEADER));
    turn.role =
        new EtcdRole.Releasing(releasing.successor(), releasing.upTo(), releasing.reason(), true);
    turn.write(EtcdCall.LEAD, new EtcdWrite(turn.leaderConditions(key.get()), changes));
  }

  /**
   * Abandons the lease, so that the leader key expires with it. The member key gets a new lease.
   */
  static void resign(EtcdTurn turn) {
    if (turn.role instanceof EtcdRole.Leading leading) {
      turn.lease = Optional.empty();
      turn.follow(
          leading.until().plus(turn.timing().ttl()),
          "PostgreSQL is not serving clients and could not be stopped");
    }
  }
}
