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
 * The lease of this agent, and with it the leadership.
 *
 * <p>A store's leader that has lost its place and has not noticed goes on to renew leases, and
 * nobody hears of it. So a leader counts on a renewal only once a write was done by the same one:
 * that took a majority of the store.
 *
 * <p>A full store renews leases and rejects writes. A read takes a majority too, so it confirms the
 * renewal then. The other members cannot see a read; see {@link StoreMemory#writable}.
 */
final class LeaseRules {
  private LeaseRules() {}

  static void look(StoreTurn turn) {
    if (!turn.isDue(StoreCall.LEASE) || hasToRead(turn)) {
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
   * A new leader goes by the synchronous set that it has written with its key, and not by the one
   * before: that may let it acknowledge commits alone which the new one promises to others.
   */
  private static boolean hasToRead(StoreTurn turn) {
    return turn.role instanceof StoreRole.Leading leading
        && leading.until().isZero()
        && !turn.isUpToDate();
  }

  static void granted(StoreTurn turn, Duration asked, StoreLease lease) {
    turn.calls.remove(StoreCall.LEASE);
    turn.lease = Optional.of(new HeldLease(lease.id(), asked));
    // The store may have told of another length since: a primary waits for the right one.
    var isRight = asked.equals(turn.timing().ttl());
    turn.due(StoreCall.LEASE, isRight ? turn.now.plus(turn.timing().renewal()) : turn.now);
  }

  static void renewed(StoreTurn turn, Duration sentAt, Optional<StoreLease> lease) {
    turn.calls.remove(StoreCall.LEASE);
    turn.deaf = false;
    if (lease.isEmpty()) {
      turn.lease = Optional.empty();
      turn.readAnew();
      return;
    }
    if (hasToRead(turn)) {
      turn.due(StoreCall.LEASE, turn.now); // it was on its way when the key was taken
      return;
    }
    turn.due(StoreCall.LEASE, sentAt.plus(turn.timing().renewal()));
    if (turn.role instanceof StoreRole.Leading(var reign, var until, _, var retake)
        && reign.lease() == lease.get().id()) {
      var next =
          new StoreRole.Renewal(
              sentAt.plus(turn.timing().lease(told(turn, lease.get()))), lease.get().epoch());
      turn.role = new StoreRole.Leading(reign, until, Optional.of(next), retake);
      turn.write(
          StoreCall.LEASE,
          new StoreWrite(
              turn.leads(reign),
              List.of(new StoreChange.Report(StoreRecord.report(turn, reign, Optional.empty())))));
    }
  }

  /** The store may grant more than it was asked for; others wait for what they were told. */
  private static Duration told(StoreTurn turn, StoreLease lease) {
    var asked = turn.lease.map(HeldLease::asked).orElse(lease.ttl());
    return asked.compareTo(lease.ttl()) < 0 ? asked : lease.ttl();
  }

  /** The read counts as the write would have, under the same conditions. */
  static void confirmedByRead(StoreTurn turn, StoreKeys keys) {
    turn.calls.remove(StoreCall.LEASE);
    var isLeader =
        turn.role instanceof StoreRole.Leading(var reign, _, _, _)
            && keys.leader().equals(Optional.of(turn.leaderKey(reign)));
    confirmed(
        turn,
        isLeader
            ? new StoreWrite.Outcome.Done(keys.revision(), keys.epoch())
            : new StoreWrite.Outcome.Refused());
  }

  /** What became of the write that confirms a renewal. */
  static void confirmed(StoreTurn turn, StoreWrite.Outcome outcome) {
    if (!(turn.role instanceof StoreRole.Leading(var reign, var until, var renewal, var retake))
        || renewal.isEmpty()) {
      if (outcome instanceof StoreWrite.Outcome.Full) {
        turn.again(StoreCall.LEASE);
      }
      return;
    }
    var counts = until;
    switch (outcome) {
      case StoreWrite.Outcome.Done(_, var epoch) -> {
        if (epoch != renewal.get().epoch()) {
          turn.again(StoreCall.LEASE);
        } else if (renewal.get().until().compareTo(until) > 0) {
          counts = renewal.get().until();
        }
      }
      case StoreWrite.Outcome.Refused _ -> turn.readAnew();
      case StoreWrite.Outcome.Unknown _ -> turn.again(StoreCall.LEASE);
      case StoreWrite.Outcome.Full _ -> {
        turn.call(StoreCall.LEASE, new StoreEffect.Confirm());
        return;
      }
    }
    turn.role = new StoreRole.Leading(reign, counts, Optional.empty(), retake);
  }
}
