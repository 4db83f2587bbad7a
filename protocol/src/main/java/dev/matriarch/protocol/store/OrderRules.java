package dev.matriarch.protocol.store;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import dev.matriarch.protocol.store.state.StoreMemory;
import dev.matriarch.protocol.store.state.StoreState;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * What synchronous mode needs done to the local PostgreSQL. While nobody leads a standby receives
 * no WAL: what it confirmed to one that has lost its lease would be acknowledged, and missing in
 * the votes that were given before.
 */
final class OrderRules {
  private OrderRules() {}

  static ElectionOrders orders(
      StoreMachine machine, StoreState state, LeaseView lease, Duration now) {
    if (state.memory().isEmpty()) {
      return ElectionOrders.NONE;
    }
    var memory = state.memory().get();
    var isSynchronous =
        machine.timing().mode() != SyncMode.OFF || SyncKeys.set(memory.keys().sync()).isPresent();
    return isSynchronous
        ? new ElectionOrders(
            fence(machine, state, lease, memory, now), Optional.empty(), number(state))
        : ElectionOrders.NONE;
  }

  /** Data stand for their member, whose name is all that the store knows. */
  private static Optional<Long> number(StoreState state) {
    return state
        .local()
        .replication()
        .incarnation()
        .filter(it -> it != Incarnation.OF_MEMBER)
        .map(_ -> Incarnation.OF_MEMBER);
  }

  private static Optional<Ballot> fence(
      StoreMachine machine, StoreState state, LeaseView lease, StoreMemory memory, Duration now) {
    var keys = memory.keys();
    var isCutOff =
        lease instanceof LeaseView.Vacant
            && keys.leader().isEmpty()
            && SyncKeys.set(keys.sync()).isPresent()
            && !isPaused(keys)
            && state.local().primaryOn().isEmpty()
            && !state.local().hasNothing()
            && !CandidateCheck.backsOff(memory, state.local(), machine.timing(), now);
    return isCutOff
        ? Optional.of(
            StoreRecord.ballot(memory.led().map(LeaderKey::created).orElse(0L), machine.self()))
        : Optional.empty();
  }

  private static boolean isPaused(StoreKeys keys) {
    return ClusterRecord.isPause(keys.config().value().orElse(Map.of()));
  }
}
