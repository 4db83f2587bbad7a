package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.ElectionOrders;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.EtcdCall;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.etcd.state.PauseState;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import java.util.List;
import java.util.Optional;

/**
 * Lets the primary run without a lease ("unbound") while the cluster is paused, so that etcd can be
 * taken down for maintenance.
 *
 * <p>The leader sets {@code unbound} in the status key before its guardian drops the deadline, and
 * clears it only after the guardian has a deadline again. No other member campaigns while it is
 * set, paused or not, unless an operator forces a failover. It therefore does not matter who ends
 * the pause, or whether the leader learns of it.
 *
 * <p>A delayed status write could clear the field again. The leader therefore switches to a new
 * lease first, which invalidates all writes sent under the old one.
 */
final class EtcdPauseRules {
  private EtcdPauseRules() {}

  /** The member whose PostgreSQL may be running as primary without a lease. */
  static Optional<NodeId> unbound(EtcdKeys keys) {
    return keys.status().value().flatMap(StatusKey::unbound);
  }

  private static boolean isUnbound(NodeId self, EtcdKeys keys) {
    return unbound(keys).equals(Optional.of(self));
  }

  /**
   * All members must know of the pause, and none may run Patroni, which ignores {@code unbound} and
   * takes the key as soon as the pause ends.
   */
  private static boolean isAgreed(EtcdKeys keys) {
    return keys.mode().isPaused()
        && keys.members().values().stream()
            .allMatch(it -> it.runsMatriarch() && it.status().paused());
  }

  /** Whether etcd names this member as unbound, and no delayed write can clear that. */
  static boolean mayRunUnbound(NodeId self, Optional<EtcdMemory> memory, PauseState pause) {
    return memory
        .map(EtcdMemory::keys)
        .filter(it -> isUnbound(self, it) && isAgreed(it))
        .flatMap(EtcdKeys::leader)
        .filter(it -> it.name().equals(self.value()) && it.lease() != pause.boundUnder())
        .isPresent();
  }

  static void startDueCalls(EtcdTurn turn) {
    if (turn.role instanceof EtcdRole.Leading(var tenure, var until, _, var retake)
        && turn.now.compareTo(until) < 0
        && retake.isEmpty()
        && shouldUnbind(turn)
        && tenure.lease() == turn.pause.boundUnder()
        && turn.lease.filter(it -> it.id() == tenure.lease()).isPresent()
        && !turn.calls.contains(EtcdCall.LEASE)) {
      turn.lease = Optional.empty();
      turn.due(EtcdCall.LEASE, turn.now);
    }
  }

  private static boolean shouldUnbind(EtcdTurn turn) {
    return turn.local.primaryOn().isPresent()
        && turn.keys().filter(EtcdPauseRules::isAgreed).isPresent();
  }

  /** The value of {@code unbound} for the leader's next status write. */
  static Optional<NodeId> next(EtcdTurn turn, EtcdRole.Tenure tenure) {
    var isNew = tenure.lease() != turn.pause.boundUnder();
    var begins = turn.role instanceof EtcdRole.Leading && isNew && shouldUnbind(turn);
    var isBound = turn.local.guardedFor().equals(Optional.of(turn.pause.unboundPeriods()));
    var continues = turn.keys().filter(it -> isUnbound(turn.self(), it)).isPresent() && !isBound;
    if (begins || continues) {
      return Optional.of(turn.self());
    }
    turn.pause = new PauseState(turn.pause.unboundPeriods(), tenure.lease());
    return Optional.empty();
  }

  /**
   * Numbers the unbound periods, so that the guardian's confirmation of an earlier deadline is not
   * taken for the next one.
   */
  static void count(EtcdTurn turn, EtcdMachineState before) {
    if (mayRunUnbound(turn.self(), turn.memory, turn.pause)
        && !mayRunUnbound(turn.self(), before.memory(), before.pause())) {
      turn.pause = new PauseState(turn.pause.unboundPeriods() + 1, turn.pause.boundUnder());
    }
  }

  /**
   * Adds the order that the guardian must have a deadline, during and after a pause, unless the
   * primary may run unbound.
   */
  static ElectionOrders guarding(ElectionOrders orders, NodeId self, EtcdMachineState state) {
    var matters =
        state
            .memory()
            .map(EtcdMemory::keys)
            .filter(it -> isUnbound(self, it) || it.mode().isPaused());
    var isFree = mayRunUnbound(self, state.memory(), state.pause());
    return new ElectionOrders(
        orders.fenceFor(),
        orders.fetch(),
        orders.incarnation(),
        matters.isPresent() && !isFree
            ? Optional.of(state.pause().unboundPeriods())
            : Optional.empty());
  }

  /**
   * Whether this member is named as unbound although its primary has stopped, as after a reboot. It
   * then clears the field, which blocks the others.
   */
  static boolean hasEnded(EtcdTurn turn) {
    return isUnbound(turn.self(), turn.keys().orElseThrow())
        && turn.local.hasData().isPresent()
        && turn.local.primaryOn().isEmpty();
  }

  static void clearUnbound(EtcdTurn turn) {
    var status = turn.keys().orElseThrow().status();
    turn.write(
        EtcdCall.LEAD,
        new EtcdWrite(
            List.of(
                new EtcdWrite.Condition.Unmodified(EtcdKey.LEADER, 0),
                new EtcdWrite.Condition.Unmodified(EtcdKey.STATUS, status.modified())),
            List.of(
                new EtcdChange.PutStatus(
                    EtcdRecord.lastReport(
                        turn, turn.local.position().map(Position::lsn), Optional.empty())))));
  }
}
