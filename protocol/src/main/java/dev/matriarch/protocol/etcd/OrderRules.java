package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.WalFetch;
import dev.matriarch.protocol.record.Ballot;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.sync.SyncMode;
import java.time.Duration;
import java.util.Optional;

/**
 * What synchronous mode requires of the local PostgreSQL. While there is no leader, a standby is
 * fenced: it receives no WAL. Otherwise a primary that has lost its lease could acknowledge commits
 * beyond the positions that the standbys have reported to a candidate. Only a fenced standby can
 * fetch WAL, so a candidate that fetches is fenced in any mode.
 */
final class OrderRules {
  private OrderRules() {}

  static ElectionOrders orders(
      EtcdMachine machine, EtcdMachineState state, LeaseView lease, Duration now) {
    if (state.memory().isEmpty()) {
      return ElectionOrders.NONE;
    }
    var memory = state.memory().get();
    var isSynchronous =
        machine.timing().mode() != SyncMode.OFF || SyncKeys.set(memory.keys().sync()).isPresent();
    var fence = fence(machine, state, lease, memory, now);
    return new ElectionOrders(
        fence,
        fence.isPresent() ? FetchRules.order(state.fetch(), now) : Optional.empty(),
        isSynchronous ? incarnation(state) : Optional.empty());
  }

  /**
   * The sync key has only names, so every data directory of a member gets the same incarnation. A
   * copy gets it once it has caught up.
   */
  private static Optional<Long> incarnation(EtcdMachineState state) {
    var hasCaughtUp =
        ContinuityRules.continuity(state.local(), state.catchUp()) == Continuity.CAUGHT_UP;
    return state
        .local()
        .replication()
        .incarnation()
        .filter(it -> it != Incarnation.OF_MEMBER && (it != Incarnation.COPY || hasCaughtUp))
        .map(_ -> Incarnation.OF_MEMBER);
  }

  private static Optional<Ballot> fence(
      EtcdMachine machine,
      EtcdMachineState state,
      LeaseView lease,
      EtcdMemory memory,
      Duration now) {
    var keys = memory.keys();
    // A pause has no automatic failover, but the successor of a switchover needs the same proof.
    var isSwitchover =
        keys.failover()
            .value()
            .filter(it -> it.leader().isPresent() && it.member().isPresent())
            .filter(it -> it.scheduledAt().isEmpty())
            .isPresent();
    var mayConfirm =
        SyncKeys.set(keys.sync()).isPresent()
            && (!keys.mode().isPaused() || (isSwitchover && !keys.mode().isStopped()))
            && !CandidateCheck.backsOff(memory, state.local(), machine.timing(), now);
    // In a stopped cluster, only a fence starts the servers from which a forced candidate fetches.
    var providesWal =
        keys.mode().isStopped()
            && keys.failover()
                .value()
                .filter(it -> it.leader().isEmpty() && it.member().isPresent())
                .isPresent();
    var fetches =
        state.fetch() instanceof WalFetch.Forced
            || (state.fetch() instanceof WalFetch.Overtaking(var current, _) && current.isPresent())
            || (state.fetch() instanceof WalFetch.ForProof && !keys.mode().isPaused());
    var mustFence =
        lease instanceof LeaseView.Vacant
            && keys.leader().isEmpty()
            && state.local().primaryOn().isEmpty()
            && !state.local().hasNoData()
            && (mayConfirm || providesWal || fetches);
    return mustFence
        ? Optional.of(
            EtcdRecord.ballot(
                memory.lastLeader().map(LeaderKey::created).orElse(0L), machine.self()))
        : Optional.empty();
  }
}
