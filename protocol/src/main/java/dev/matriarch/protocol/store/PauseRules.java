package dev.matriarch.protocol.store;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreChange;
import dev.matriarch.protocol.store.key.StoreKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.key.StoreWrite;
import dev.matriarch.protocol.store.state.PauseState;
import dev.matriarch.protocol.store.state.StoreCall;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreRole;
import dev.matriarch.protocol.store.state.StoreState;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A primary that runs on without a lease while the cluster is paused, so that the store can be
 * maintained.
 *
 * <p>Before its guardian lets it, the leader says so in the store; and it takes that back only once
 * the guardian has a deadline again. Whoever reads it in between does not stand, whether the pause
 * has ended or not. So it does not matter who ends the pause, nor whether the leader hears of it.
 *
 * <p>What it had told before may come in late. So it begins under a new lease: then nothing counts
 * that was sent under the old one.
 */
final class PauseRules {
  private PauseRules() {}

  static boolean isPaused(StoreKeys keys) {
    return ClusterRecord.isPause(keys.config().value().orElse(Map.of()));
  }

  /** Whose PostgreSQL may run as primary without a lease; empty: nobody's. */
  static Optional<NodeId> unbound(StoreKeys keys) {
    return keys.status().value().flatMap(StatusKey::unbound);
  }

  private static boolean isUnbound(NodeId self, StoreKeys keys) {
    return unbound(keys).equals(Optional.of(self));
  }

  /** Members of Patroni take the key as soon as a pause ends, whatever the leader has said. */
  private static boolean isAgreed(StoreKeys keys) {
    return isPaused(keys)
        && keys.members().values().stream().allMatch(it -> it.ours() && it.status().paused());
  }

  /** Whether the store says so, and nothing that is on its way can take it back. */
  static boolean isFree(NodeId self, Optional<StoreMemory> memory, PauseState pause) {
    return memory
        .map(StoreMemory::keys)
        .filter(it -> isUnbound(self, it) && isAgreed(it))
        .flatMap(StoreKeys::leader)
        .filter(it -> it.name().equals(self.value()) && it.lease() != pause.boundUnder())
        .isPresent();
  }

  static void look(StoreTurn turn) {
    if (turn.role instanceof StoreRole.Leading(var reign, var until, _, var retake)
        && turn.now.compareTo(until) < 0
        && retake.isEmpty()
        && wantsFreedom(turn)
        && reign.lease() == turn.pause.boundUnder()
        && turn.lease.filter(it -> it.id() == reign.lease()).isPresent()
        && !turn.calls.contains(StoreCall.LEASE)) {
      turn.lease = Optional.empty();
      turn.due(StoreCall.LEASE, turn.now);
    }
  }

  private static boolean wantsFreedom(StoreTurn turn) {
    return turn.local.primaryOn().isPresent()
        && turn.keys().filter(PauseRules::isAgreed).isPresent();
  }

  /** Whom a leader is to name next as the one that runs on without a lease. */
  static Optional<NodeId> next(StoreTurn turn, StoreRole.Reign reign) {
    var isNew = reign.lease() != turn.pause.boundUnder();
    var begins = turn.role instanceof StoreRole.Leading && isNew && wantsFreedom(turn);
    var isBound = turn.local.guardedFor().equals(Optional.of(turn.pause.times()));
    var goesOn = turn.keys().filter(it -> isUnbound(turn.self(), it)).isPresent() && !isBound;
    if (begins || goesOn) {
      return Optional.of(turn.self());
    }
    turn.pause = new PauseState(turn.pause.times(), reign.lease());
    return Optional.empty();
  }

  /** Each time has a number of its own, so that no old word counts for a new deadline. */
  static void count(StoreTurn turn, StoreState before) {
    if (isFree(turn.self(), turn.memory, turn.pause)
        && !isFree(turn.self(), before.memory(), before.pause())) {
      turn.pause = new PauseState(turn.pause.times() + 1, turn.pause.boundUnder());
    }
  }

  /**
   * {@code orders}, and unless its PostgreSQL is free, the deadline that the guardian has to have.
   */
  static ElectionOrders guarding(ElectionOrders orders, NodeId self, StoreState state) {
    var matters =
        state.memory().map(StoreMemory::keys).filter(it -> isUnbound(self, it) || isPaused(it));
    var isFree = isFree(self, state.memory(), state.pause());
    return new ElectionOrders(
        orders.fenceFor(),
        orders.fetch(),
        orders.incarnation(),
        matters.filter(_ -> !isFree).map(_ -> state.pause().times()));
  }

  /** A primary that has ended since, perhaps with its host, is in nobody's way. */
  static boolean hasEnded(StoreTurn turn) {
    return isUnbound(turn.self(), turn.keys().orElseThrow())
        && turn.local.hasData().isPresent()
        && turn.local.primaryOn().isEmpty();
  }

  static void tellEnd(StoreTurn turn) {
    var status = turn.keys().orElseThrow().status();
    turn.write(
        StoreCall.LEAD,
        new StoreWrite(
            List.of(
                new StoreWrite.Condition.Unmodified(StoreKey.LEADER, 0),
                new StoreWrite.Condition.Unmodified(StoreKey.STATUS, status.modified())),
            List.of(
                new StoreChange.Report(
                    StoreRecord.lastReport(turn, turn.local.position().map(Position::lsn))))));
  }
}
