package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.ElectionTiming;
import dev.matriarch.protocol.election.state.Grant;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Voter;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;

/**
 * Grants the {@link AddressLease}. A voter grants it to one member at a time, for longer than that
 * member counts on it, so no two members have it from a majority at once.
 */
final class AddressLeaseRules {

  private AddressLeaseRules() {}

  /** Returns whether this voter grants it with its answer to a heartbeat. */
  static boolean grant(Transition turn, NodeId leader) {
    var lease = turn.address;
    if (!turn.reached(lease.startedAt().plus(length(turn)))
        || lease.grant().blocks(leader, turn.now)) {
      return false;
    }
    renew(turn, leader);
    return true;
  }

  private static Duration length(Transition turn) {
    return turn.timing().suspicion().plus(ElectionTiming.ADDRESS_MARGIN);
  }

  private static void renew(Transition turn, NodeId leader) {
    turn.address =
        turn.address.with(turn.address.grant().extended(leader, turn.now.plus(length(turn))));
  }

  /**
   * In a pause the last leader keeps the addresses without a lease, and may have learned only from
   * this election that it must remove them. Its grant is renewed to leave time for that.
   */
  static void onNewTerm(Transition turn) {
    turn.voter
        .record()
        .filter(it -> it.isPaused() && !turn.leaderContact.released())
        .flatMap(ClusterRecord::elected)
        .filter(it -> !turn.address.grant().blocks(it, turn.now))
        .ifPresent(it -> renew(turn, it));
  }

  static void onGranted(
      Transition turn, ElectionRole.Leading leading, ElectionMessage.Granted answer, Voter voter) {
    var sent = leading.heartbeats().get(answer.number());
    if (sent == null || !answer.address()) {
      return;
    }
    var granted = new HashMap<>(turn.address.granted());
    granted.merge(voter, sent.sentAt(), (one, other) -> one.compareTo(other) > 0 ? one : other);
    var end = sent.sentAt().plus(turn.timing().lease(turn.timing().suspicion().toMillis()));
    var until = turn.address.until();
    if (until.filter(it -> it.compareTo(end) >= 0).isEmpty()) {
      var by = new HashSet<>(granted.keySet());
      by.removeIf(it -> granted.getOrDefault(it, Duration.ZERO).compareTo(sent.sentAt()) < 0);
      until = leading.chosen().record().isQuorum(by) ? Optional.of(end) : until;
    }
    turn.address = turn.address.with(Collections.unmodifiableMap(granted), until);
  }

  /** Ends the address lease on a leader that has removed the addresses and is stepping down. */
  static void onStepDown(Transition turn) {
    turn.address = turn.address.with(Map.of(), Optional.empty());
  }

  static void onRelease(Transition turn, NodeId leader) {
    var grant = turn.address.grant();
    if (grant.holder().equals(Optional.of(leader))) {
      turn.address = turn.address.with(new Grant(grant.holder(), turn.now));
    }
  }
}
