package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdEffect;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.HeldLease;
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
 * confirms the renewal then. The other members cannot see a read; see {@link EtcdMemory#writable}.
 *
 * <p>For example, a renewal is sent at 10 s and answered in Raft term 7. It counts only when the
 * next write succeeds in term 7 too, and the lease then runs from 10 s. If the write fails, or
 * succeeds in term 8, the earlier deadline stays.
 */
final class LeaseRules {
  private LeaseRules() {}

  static void startDueCalls(EtcdTurn turn) {
    if (!turn.isDue(EtcdCall.LEASE) || mustReadSyncSet(turn)) {
      return;
    }
    var ttl = turn.timing().ttl();
    turn.lease
        .filter(it ->
            it.asked().equals(ttl) || (it.asked().compareTo(ttl) > 0 && isAboutToLead(turn, it)))
        .ifPresentOrElse(
            it -> turn.call(EtcdCall.LEASE, new EtcdEffect.Renew(it.id())),
            () -> turn.call(EtcdCall.LEASE, new EtcdEffect.Grant(ttl)));
  }

  /**
   * Whether the member is acquiring the leader key with this lease, and has yet to confirm it. A
   * shorter lease is attached only when the longer one has run down, so replacing it now would
   * leave the cluster without a leader for that time.
   */
  private static boolean isAboutToLead(EtcdTurn turn, HeldLease lease) {
    return (turn.role instanceof EtcdRole.Acquiring(var tenure) && tenure.lease() == lease.id())
        || (turn.role instanceof EtcdRole.Leading leading
            && leading.until().isZero()
            && leading.tenure().lease() == lease.id());
  }

  /**
   * A new leader first reads back the synchronous set that it wrote with the leader key. By the
   * previous set, it might acknowledge commits alone that the new set promises to be on standbys.
   */
  private static boolean mustReadSyncSet(EtcdTurn turn) {
    return turn.role instanceof EtcdRole.Leading leading
        && leading.until().isZero()
        && !turn.isUpToDate();
  }

  static void granted(EtcdTurn turn, Duration asked, KeyLease lease) {
    turn.calls.remove(EtcdCall.LEASE);
    turn.lease = Optional.of(new HeldLease(lease.id(), asked));
    // The ttl may have changed meanwhile. Then replace the lease at once, because a primary may
    // wait.
    var isRight = asked.equals(turn.timing().ttl());
    turn.due(EtcdCall.LEASE, isRight ? turn.now.plus(turn.timing().renewal()) : turn.now);
  }

  static void renewed(EtcdTurn turn, Duration sentAt, Optional<KeyLease> lease) {
    turn.calls.remove(EtcdCall.LEASE);
    turn.etcdUnreachable = false;
    if (lease.isEmpty()) {
      turn.lease = Optional.empty();
      turn.readNow();
      return;
    }
    if (mustReadSyncSet(turn)) {
      turn.due(EtcdCall.LEASE, turn.now); // it was sent before the key was acquired
      return;
    }
    turn.due(EtcdCall.LEASE, sentAt.plus(turn.timing().renewal()));
    if (turn.role instanceof EtcdRole.Leading(var tenure, var until, _, var retake)
        && tenure.lease() == lease.get().id()) {
      var next =
          new EtcdRole.Renewal(
              sentAt.plus(turn.timing().lease(usableTtl(turn, lease.get()))),
              lease.get().raftTerm());
      turn.role = new EtcdRole.Leading(tenure, until, Optional.of(next), retake);
      turn.write(
          EtcdCall.LEASE,
          new EtcdWrite(
              turn.leaderConditions(tenure),
              List.of(
                  new EtcdChange.PutStatus(EtcdRecord.report(turn, tenure, Optional.empty())))));
    }
  }

  /**
   * The usable length of a lease. etcd may grant more than requested, but the other members wait
   * only for the requested length, which is in the status key.
   */
  private static Duration usableTtl(EtcdTurn turn, KeyLease lease) {
    var asked = turn.lease.map(HeldLease::asked).orElse(lease.ttl());
    return asked.compareTo(lease.ttl()) < 0 ? asked : lease.ttl();
  }

  /** The read counts as the write would have, under the same conditions. */
  static void confirmedByRead(EtcdTurn turn, EtcdKeys keys) {
    turn.calls.remove(EtcdCall.LEASE);
    var isLeader =
        turn.role instanceof EtcdRole.Leading(var tenure, _, _, _)
            && keys.leader().equals(Optional.of(turn.leaderKey(tenure)));
    confirmed(
        turn,
        isLeader
            ? new EtcdWrite.Outcome.Done(keys.revision(), keys.raftTerm())
            : new EtcdWrite.Outcome.Refused());
  }

  /** Handles the outcome of the write that confirms a renewal. */
  static void confirmed(EtcdTurn turn, EtcdWrite.Outcome outcome) {
    if (!(turn.role instanceof EtcdRole.Leading(var tenure, var until, var renewal, var retake))
        || renewal.isEmpty()) {
      if (outcome instanceof EtcdWrite.Outcome.Full) {
        turn.retryLater(EtcdCall.LEASE);
      }
      return;
    }
    var confirmedUntil = until;
    switch (outcome) {
      case EtcdWrite.Outcome.Done(_, var epoch) -> {
        if (epoch != renewal.get().raftTerm()) {
          turn.retryLater(EtcdCall.LEASE);
        } else if (renewal.get().until().compareTo(until) > 0) {
          confirmedUntil = renewal.get().until();
        }
      }
      case EtcdWrite.Outcome.Refused _ -> turn.readNow();
      case EtcdWrite.Outcome.Unknown _ -> turn.retryLater(EtcdCall.LEASE);
      case EtcdWrite.Outcome.Full _ -> {
        turn.call(EtcdCall.LEASE, new EtcdEffect.Confirm());
        return;
      }
    }
    turn.role = new EtcdRole.Leading(tenure, confirmedUntil, Optional.empty(), retake);
  }
}
