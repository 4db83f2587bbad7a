package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.state.CatchUp;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.EtcdMachineState;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.Optional;

/**
 * Decides the {@link Continuity} of the local data. The sync key has only names, so nothing in etcd
 * distinguishes a restored backup from the standby that confirmed the commits.
 */
final class ContinuityRules {
  private ContinuityRules() {}

  static Continuity continuity(LocalPostgres local, CatchUp catchUp) {
    if (catchUp instanceof CatchUp.Done(var floor)
        && local.position().filter(it -> it.lsn().compareTo(floor) >= 0).isPresent()) {
      return Continuity.CAUGHT_UP;
    }
    return local.replication().incarnation().equals(Optional.of(Incarnation.COPY))
            && local.primaryOn().isEmpty()
        ? Continuity.RECREATED
        : Continuity.UNKNOWN;
  }

  static void advance(EtcdTurn turn, EtcdMachineState before) {
    if (isReplaced(before.local(), turn.local)) {
      turn.catchUp = CatchUp.NOT_STARTED;
    }
    var position = turn.local.position();
    if (position.isEmpty()) {
      return;
    }
    if (!(turn.role instanceof EtcdRole.Leading)) {
      turn.ownStatus
          .filter(it -> streamsFromLeader(turn, it))
          .filter(it -> !(turn.catchUp instanceof CatchUp.NotStarted) || knowsTarget(turn, it))
          .ifPresent(it -> turn.catchUp = whileStreaming(turn.catchUp, it, position.get()));
    } else if (turn.local.primaryOn().isPresent() || !(before.role() instanceof EtcdRole.Leading)) {
      // The data that was elected defines the cluster's history, also after a manual failover.
      turn.catchUp = new CatchUp.Done(position.get().lsn());
    }
  }

  /** No ID is reported without data, or during a clone or rewind. */
  private static boolean isReplaced(LocalPostgres before, LocalPostgres after) {
    var id = after.replication().incarnation();
    return !id.equals(before.replication().incarnation())
        && !id.equals(Optional.of(Incarnation.OF_MEMBER));
  }

  /** Directly or through other standbys. A status with another ID describes the earlier data. */
  private static boolean streamsFromLeader(EtcdTurn turn, MemberStatus own) {
    return own.replicationState().equals(Optional.of("streaming"))
        && own.incarnation().equals(turn.local.replication().incarnation())
        && turn.keys()
            .flatMap(keys -> keys.leader().map(it -> keys.members().get(new NodeId(it.name()))))
            .map(MemberKey::status)
            .filter(it -> it.role() == PgRole.PRIMARY || it.role() == PgRole.STANDBY_LEADER)
            .filter(it -> it.timeline().isPresent() && it.timeline().equals(own.timeline()))
            .isPresent();
  }

  /**
   * Another standby may lack commits that this member has confirmed, and the leader's key is older
   * than they are. Only the leader's own stream gives the target while the sync key lists this
   * member.
   */
  private static boolean knowsTarget(EtcdTurn turn, MemberStatus own) {
    var keys = turn.keys().orElseThrow();
    var isListed =
        keys.sync().isUnreadable()
            || keys.sync().value().filter(it -> it.members().contains(own.node())).isPresent();
    return !isListed || own.upstream().equals(keys.leader().map(it -> new NodeId(it.name())));
  }

  /**
   * The target stays fixed, because a standby under load never has all WAL. The floor is a replayed
   * position, because a received one may lie inside a record that is never completed.
   */
  private static CatchUp whileStreaming(CatchUp before, MemberStatus own, Position position) {
    var replayed = own.replayed().orElse(Lsn.ZERO);
    return switch (before) {
      case CatchUp.NotStarted _ ->
          own.leaderEnd()
              .map(end -> new CatchUp.Behind(new Position(own.timeline().orElseThrow(), end)))
              .map(it -> whileStreaming(it, own, position))
              .orElse(before);
      case CatchUp.Behind(var target) ->
          position.compareTo(target) >= 0 ? new CatchUp.Done(replayed) : before;
      case CatchUp.Done(var floor) ->
          replayed.compareTo(floor) > 0 ? new CatchUp.Done(replayed) : before;
    };
  }
}
