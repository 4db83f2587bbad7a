package dev.matriarch.protocol.etcd;

import dev.matriarch.protocol.election.state.LocalPostgres;
import dev.matriarch.protocol.etcd.state.EtcdMemory;
import dev.matriarch.protocol.etcd.state.EtcdRole;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.StandbyCluster;
import dev.matriarch.protocol.record.HistoryEntry;
import dev.matriarch.protocol.record.TimelineReservation;
import java.util.Optional;

/** The leadership that a node begins when it has acquired the leader key. */
final class Leaderships {
  private Leaderships() {}

  /** Whether the local primary is on an older timeline than the newest known one. */
  static boolean isOutdated(LocalPostgres local, EtcdMemory memory) {
    return local.primaryOn().filter(it -> it < memory.timeline()).isPresent();
  }

  /**
   * A running primary keeps its timeline. A standby that will be promoted gets one above all known
   * timelines.
   */
  static EtcdRole.Tenure next(EtcdTurn turn, String because) {
    var lease = turn.lease.orElseThrow().id();
    var running = turn.local.primaryOn();
    if (running.isPresent()) {
      return new EtcdRole.Tenure(0, lease, running.get(), Optional.empty());
    }
    var memory = turn.memory.orElseThrow();
    var own = turn.local.position().map(Position::timeline).orElse(0);
    var keys = memory.keys();
    if (SyncKeys.set(keys.sync()).isEmpty()
        && StandbyCluster.isIn(keys.config().value().orElse(turn.machine.bootstrap().config()))) {
      return new EtcdRole.Tenure(
          0, lease, TimelineReservation.next(memory.timeline(), own), Optional.empty());
    }
    var timeline = turn.local.hasNoData() ? 1 : turn.local.timelineAfter(memory.timeline());
    var entry =
        new HistoryEntry(
            0,
            timeline,
            turn.local.position().map(Position::lsn).orElse(Lsn.ZERO),
            turn.self(),
            Optional.empty(),
            because,
            Optional.of(own).filter(it -> it > 0));
    return new EtcdRole.Tenure(0, lease, timeline, own > 0 ? Optional.of(entry) : Optional.empty());
  }
}
