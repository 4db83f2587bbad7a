package dev.matriarch.protocol.store;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.store.key.FailoverKey;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;

/** How a member holds and releases the leader key; {@link LeaderRaceRules} competes for it. */
final class LeaderKeyRules {
  /** After stepping down, this member leaves the leader key to the others for this time. */
  private static final Duration STEP_DOWN_BACKOFF = Duration.ofSeconds(3);

  private static final String STEPPED_DOWN = "this member has stepped down";

  private LeaderKeyRules() {}

  static void startDueCalls(StoreTurn turn) {
    if (!turn.isUpToDate() || turn.lease.isEmpty() || !turn.isDue(StoreCall.LEAD)) {
      return;
    }
    switch (turn.role) {
      case StoreRole.Following _ -> {
        if (turn.ownKey().isPresent()) {
          resume(turn, turn.ownKey().get());
        } else if (turn.keys().flatMap(StoreKeys::leader).isEmpty()) {
          if (PauseRules.hasEnded(turn)) {
            PauseRules.clearUnbound(turn);
            return;
          }
          LeaderRaceRules.compete(turn, Optional.empty());
        }
      }
      case StoreRole.Leading leading -> retake(turn, leading);
      case StoreRole.Releasing releasing -> release(turn, releasing);
      case StoreRole.Asking _, StoreRole.Acquiring _, StoreRole.Forcing _ -> {}
    }
  }

  /**
   * Whether this member has just stepped down, perhaps after a failed promotion. The others must
   * not defer to it then.
   */
  static boolean isBackingOff(StoreState state, Duration now) {
    return state.role() instanceof StoreRole.Following
        && state.because().equals(STEPPED_DOWN)
        && Optional.ofNullable(state.due().get(StoreCall.LEAD))
            .filter(it -> now.compareTo(it) < 0)
            .isPresent();
  }

  /**
   * Handles a leader key with this member's name while it is not the leader. The key is from before
   * an agent restart, or from a write that timed out.
   */
  private static void resume(StoreTurn turn, LeaderKey key) {
    var unfit =
        CandidateCheck.unfitness(LeaderRaceRules.view(turn, Optional.empty()))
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
            new StoreRole.Releasing(
                Optional.empty(), turn.local.position(), Optional.empty(), false);
      }
      return;
    }
    if (turn.lease.filter(it -> it.id() == key.lease()).isPresent()) {
      // Delayed writes under this lease may still be applied. A new lease invalidates them.
      turn.lease = Optional.empty();
      turn.due(StoreCall.LEASE, turn.now);
      return;
    }
    if (turn.local.primaryOn().isPresent() && hasLongerDeadline(turn)) {
      turn.because = "PostgreSQL is running under a longer lease, which must run down first";
      return;
    }
    var tenure = Leaderships.next(turn, "its agent has begun anew").since(key.created());
    turn.role = new StoreRole.Acquiring(tenure);
    turn.write(
        StoreCall.LEAD,
        new StoreWrite(turn.leaderConditions(key), LeaderRaceRules.leaderChanges(turn, tenure)));
  }

  /**
   * Whether the guardian may still have the deadline of a longer lease, perhaps from before an
   * agent restart.
   */
  private static boolean hasLongerDeadline(StoreTurn turn) {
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
  private static Duration guardianDeadline(StoreTurn turn, Duration asked) {
    if (turn.role instanceof StoreRole.Leading(_, var until, var renewal, _) && !until.isZero()) {
      return renewal
          .map(StoreRole.Renewal::until)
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
  private static void retake(StoreTurn turn, StoreRole.Leading leading) {
    var tenure = leading.tenure();
    var lease = turn.lease.orElseThrow().id();
    var isLost = turn.keys().flatMap(StoreKeys::leader).isEmpty();
    if (!isLost && (tenure.lease() == lease || hasLongerDeadline(turn))) {
      return;
    }
    var next = isLost ? tenure.under(lease).since(0) : tenure.under(lease);
    turn.role =
        new StoreRole.Leading(tenure, leading.until(), leading.renewal(), Optional.of(next));
    turn.write(
        StoreCall.LEAD,
        isLost
            ? LeaderRaceRules.acquisition(turn, next)
            : new StoreWrite(
                turn.leaderConditions(turn.ownKey().orElseThrow()),
                LeaderRaceRules.leaderChanges(turn, next)));
  }

  static void written(StoreTurn turn, StoreWrite.Outcome outcome) {
    turn.readNow();
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      turn.wrote(revision);
    }
    switch (turn.role) {
      case StoreRole.Acquiring(var tenure) -> onAcquired(turn, tenure, outcome);
      case StoreRole.Leading leading when leading.retake().isPresent() ->
          onReacquired(turn, leading, leading.retake().get(), outcome);
      case StoreRole.Releasing(var successor, var walEnd, var reason, var sent) -> {
        var isDecided =
            outcome instanceof StoreWrite.Outcome.Done
                || outcome instanceof StoreWrite.Outcome.Refused;
        if (sent && isDecided) {
          turn.follow(turn.now.plus(STEP_DOWN_BACKOFF), STEPPED_DOWN);
        } else {
          turn.role = new StoreRole.Releasing(successor, walEnd, reason, false);
          turn.retryLater(StoreCall.LEAD);
        }
      }
      case StoreRole.Following _, StoreRole.Asking _, StoreRole.Leading _, StoreRole.Forcing _ -> {}
    }
  }

  private static void onAcquired(
      StoreTurn turn, StoreRole.Tenure tenure, StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      turn.because = "";
      lead(turn, begun(tenure, revision), Duration.ZERO);
    } else {
      turn.follow(
          turn.now,
          outcome instanceof StoreWrite.Outcome.Refused
              ? "the leader key was already taken"
              : "etcd has not confirmed the write of the leader key");
      turn.retryLater(StoreCall.LEAD);
    }
  }

  private static void onReacquired(
      StoreTurn turn,
      StoreRole.Leading leading,
      StoreRole.Tenure next,
      StoreWrite.Outcome outcome) {
    if (outcome instanceof StoreWrite.Outcome.Done(var revision, _)) {
      lead(turn, begun(next, revision), leading.until());
    } else {
      turn.role =
          new StoreRole.Leading(
              leading.tenure(), leading.until(), leading.renewal(), Optional.empty());
      turn.retryLater(StoreCall.LEAD);
    }
  }

  /** Overwriting an existing key does not change its create revision. */
  private static StoreRole.Tenure begun(StoreRole.Tenure tenure, long revision) {
    return tenure.created() == 0 ? tenure.since(revision) : tenure;
  }

  /**
   * Becomes the leader. Acquiring the key does not extend {@code until}; only a confirmed renewal
   * does.
   */
  private static void lead(StoreTurn turn, StoreRole.Tenure tenure, Duration until) {
    turn.role = new StoreRole.Leading(tenure, until, Optional.empty(), Optional.empty());
    turn.due(StoreCall.LEASE, turn.now);
    if (turn.isUpToDate()) {
      read(turn); // a read has overtaken the response, and the key may be gone again
    }
  }

  /** Adjusts this member's role to the keys that were just read. */
  static void read(StoreTurn turn) {
    var leader = turn.keys().flatMap(StoreKeys::leader);
    var own = turn.ownKey();
    switch (turn.role) {
      case StoreRole.Leading(var tenure, var until, var renewal, var retake) -> {
        if (leader.isPresent() && own.isEmpty()) {
          turn.follow(turn.now, "another member is the leader");
        } else if (own.filter(it -> it.created() != tenure.created()).isPresent()) {
          // A write of the leader key that timed out was applied after all.
          var key = own.get();
          var actual = tenure.since(key.created()).under(key.lease());
          turn.role = new StoreRole.Leading(actual, until, Optional.empty(), retake);
        } else if (own.isEmpty() && !mayReacquire(turn, tenure, until)) {
          turn.follow(turn.now, "the lease no longer exists in etcd");
        } else {
          turn.role = new StoreRole.Leading(tenure, until, renewal, retake);
        }
      }
      case StoreRole.Releasing(_, _, _, var sent) -> {
        if (!sent && own.isEmpty()) {
          turn.follow(turn.now.plus(STEP_DOWN_BACKOFF), STEPPED_DOWN);
        }
      }
      case StoreRole.Forcing _ when !turn.calls.contains(StoreCall.LEAD) ->
          turn.follow(turn.now, "an operator requested a failover to this member");
      case StoreRole.Following _,
          StoreRole.Asking _,
          StoreRole.Acquiring _,
          StoreRole.Forcing _ -> {}
    }
  }

  /**
   * Whether a leader whose key has disappeared may acquire it again. Another member may have been
   * the leader between two reads, which the timeline or the sync key then shows.
   */
  private static boolean mayReacquire(StoreTurn turn, StoreRole.Tenure tenure, Duration until) {
    return turn.local.primaryOn().isPresent()
        && !turn.reached(until)
        && turn.memory.orElseThrow().timeline() <= tenure.timeline()
        && SyncKeys.isLedBy(turn.self(), turn.keys().orElseThrow().sync());
  }

  static void stepDown(
      StoreTurn turn,
      Optional<NodeId> successor,
      Optional<Position> walEnd,
      Optional<String> reason) {
    if (turn.role instanceof StoreRole.Leading) {
      turn.role = new StoreRole.Releasing(successor, walEnd, reason, false);
      turn.due(StoreCall.LEAD, turn.now);
    }
  }

  private static void release(StoreTurn turn, StoreRole.Releasing releasing) {
    var key = turn.ownKey();
    if (key.isEmpty()) {
      turn.follow(turn.now.plus(STEP_DOWN_BACKOFF), STEPPED_DOWN);
      return;
    }
    var changes = new ArrayList<StoreChange>();
    changes.add(
        new StoreChange.PutStatus(
            StoreRecord.lastReport(turn, releasing.upTo().map(Position::lsn), releasing.reason())));
    // Name the successor, or remove the request so that it does not apply to the next leader.
    changes.add(
        releasing
            .successor()
            .map(it -> new FailoverKey(Optional.of(turn.self()), Optional.of(it), Optional.empty()))
            .<StoreChange>map(StoreChange.PutFailover::new)
            .orElseGet(() -> new StoreChange.Delete(StoreKey.FAILOVER)));
    changes.add(new StoreChange.Delete(StoreKey.LEADER));
    turn.role =
        new StoreRole.Releasing(releasing.successor(), releasing.upTo(), releasing.reason(), true);
    turn.write(StoreCall.LEAD, new StoreWrite(turn.leaderConditions(key.get()), changes));
  }

  /**
   * Abandons the lease, so that the leader key expires with it. The member key gets a new lease.
   */
  static void resign(StoreTurn turn) {
    if (turn.role instanceof StoreRole.Leading leading) {
      turn.lease = Optional.empty();
      turn.follow(
          leading.until().plus(turn.timing().ttl()),
          "PostgreSQL is not serving clients and could not be stopped");
    }
  }
}
