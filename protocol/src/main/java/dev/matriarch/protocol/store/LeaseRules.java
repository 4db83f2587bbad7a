package dev.matriarch.protocol.store;

import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreLease;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.HeldLease;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreEffect;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRole;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Obtains and renews this agent's etcd lease, on which its leadership depends.
 *
 * <p>A deposed etcd leader that has not noticed it still answers renewals, which the rest of etcd
 * never learns of. A renewal therefore counts only after a write has succeeded in the same Raft
 * term, since a write needs a majority of etcd.
 *
 * <p>A full etcd renews leases and rejects writes. A linearizable read needs a majority too, so it
 * confirms the renewal then. The other members cannot see a read; see {@link StoreMemory#writable}.
 */
final class LeaseRules {
  private LeaseRules() {}

  static void startDueCalls(StoreTurn turn) {
    if (!turn.isDue(StoreCall.LEASE) || mustReadSyncSet(turn)) {
      return;
    }
    var ttl = turn.timing().ttl();
    turn.lease
        .filter(it -> it.asked().equals(ttl))
        .ifPresentOrElse(
            it -> turn.call(StoreCall.LEASE, new StoreEffect.Renew(it.id())),
            () -> turn.call(StoreCall.LEASE, new StoreEffect.Grant(ttl)));
  }

  /**
   * A new leader first reads back the synchronous set that it wrote with the leader key. By the
   * previous set, it might acknowledge commits alone that the new set promises to be on standbys.
   */
  private static boolean mustReadSyncSet(StoreTurn turn) {
    return turn.role instanceof StoreRole.Leading leading
        && leading.until().isZero()
        && !turn.isUpToDate();
  }

  static void granted(StoreTurn turn, Duration asked, StoreLease lease) {
    turn.calls.remove(StoreCall.LEASE);
    turn.lease = Optional.of(new HeldLease(lease.id(), asked));
    // The ttl may have changed meanwhile. Then replace the lease at once, because a primary may
    // wait.
    var isRight = asked.equals(turn.timing().ttl());
    turn.due(StoreCall.LEASE, isRight ? turn.now.plus(turn.timing().renewal()) : turn.now);
  }

  static void renewed(StoreTurn turn, Duration sentAt, Optional<StoreLease> lease) {
    turn.calls.remove(StoreCall.LEASE);
    turn.etcdUnreachable = false;
    if (lease.isEmpty()) {
      turn.lease = Optional.empty();
      turn.readNow();
      return;
    }
    if (mustReadSyncSet(turn)) {
      turn.due(StoreCall.LEASE, turn.now); // it was sent before the key was acquired
      return;
    }
    turn.due(StoreCall.LEASE, sentAt.plus(turn.timing().renewal()));
    if (turn.role instanceof StoreRole.Leading(var tenure, var until, _, var retake)
        && tenure.lease() == lease.get().id()) {
      var next =
          new StoreRole.Renewal(
              sentAt.plus(turn.timing().lease(usableTtl(turn, lease.get()))),
              lease.get().raftTerm());
      turn.role = new StoreRole.Leading(tenure, until, Optional.of(next), retake);
      turn.write(
          StoreCall.LEASE,
          new StoreWrite(
              turn.leaderConditions(tenure),
              List.of(
                  new StoreChange.PutStatus(StoreRecord.report(turn, tenure, Optional.empty())))));
    }
  }

  /**
   * The usable length of a lease. etcd may grant more than requested, but the other members wait
   * only for the requested length, which is in the status key.
   */
  private static Duration usableTtl(StoreTurn turn, StoreLease lease) {
    var asked = turn.lease.map(HeldLease::asked).orElse(lease.ttl());
    return asked.compareTo(lease.ttl()) < 0 ? asked : lease.ttl();
  }

  /** The read counts as the write would have, under the same conditions. */
  static void confirmedByRead(StoreTurn turn, StoreKeys keys) {
    turn.calls.remove(StoreCall.LEASE);
    var isLeader =
        turn.role instanceof StoreRole.Leading(var tenure, _, _, _)
            && keys.leader().equals(Optional.of(turn.leaderKey(tenure)));
    confirmed(
        turn,
        isLeader
            ? new StoreWrite.Outcome.Done(keys.revision(), keys.raftTerm())
            : new StoreWrite.Outcome.Refused());
  }

  /** Handles the outcome of the write that confirms a renewal. */
  static void confirmed(StoreTurn turn, StoreWrite.Outcome outcome) {
    if (!(turn.role instanceof StoreRole.Leading(var tenure, var until, var renewal, var retake))
        || renewal.isEmpty()) {
      if (outcome instanceof StoreWrite.Outcome.Full) {
        turn.retryLater(StoreCall.LEASE);
      }
      return;
    }
    var confirmedUntil = until;
    switch (outcome) {
      case StoreWrite.Outcome.Done(_, var epoch) -> {
        if (epoch != renewal.get().raftTerm()) {
          turn.retryLater(StoreCall.LEASE);
        } else if (renewal.get().until().compareTo(until) > 0) {
          confirmedUntil = renewal.get().until();
        }
      }
      case StoreWrite.Outcome.Refused _ -> turn.readNow();
      case StoreWrite.Outcome.Unknown _ -> turn.retryLater(StoreCall.LEASE);
      case StoreWrite.Outcome.Full _ -> {
        turn.call(StoreCall.LEASE, new StoreEffect.Confirm());
        return;
      }
    }
    turn.role = new StoreRole.Leading(tenure, confirmedUntil, Optional.empty(), retake);
  }
}
