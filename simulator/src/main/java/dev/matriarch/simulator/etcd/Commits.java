package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;

/** Tracks the commits that were acknowledged to clients. In synchronous mode none may be lost. */
final class Commits {
  private final EtcdWorld world;
  private Optional<Wal> acknowledged = Optional.empty();

  /** The leader, if an operator has forced the failover to it. */
  private Optional<EtcdHost> forced = Optional.empty();

  /** The first timeline on which a set had a standby, since an operator last gave up commits. */
  private Optional<Integer> standbySince = Optional.empty();

  Commits(EtcdWorld world) {
    this.world = world;
  }

  /** Called when {@code primary} has written WAL or received a confirmation. */
  void look(EtcdHost primary) {
    if (world.setup.timing().mode() == SyncMode.OFF
        || primary.postgres.phase != Postgres.Phase.PRIMARY
        || forced.filter(it -> it != primary).isPresent()
        || !isPromised(primary)) {
      return;
    }
    var wal = primary.postgres.wal.orElseThrow();
    if (!world
        .service
        .model
        .keys()
        .initialize()
        .value()
        .equals(Optional.of(wal.systemIdentifier()))) {
      return; // the bootstrap is unfinished, and another member may repeat it
    }
    long end = primary.postgres.replication.acknowledgeable().orElse(-1L);
    if (end >= 0 && world.strictness != Strictness.OFF) {
      var isConfirmed = primary.postgres.replication.confirming(end).findAny().isPresent();
      var set =
          primary.agent instanceof EtcdAgent agent
              ? agent.view().known().flatMap(ClusterRecord::sync)
              : Optional.<SyncSet>empty();
      if (isConfirmed && set.filter(it -> it.copies() > 1).isPresent()) {
        standbySince = standbySince.or(() -> Optional.of(primary.postgres.timeline()));
      }
      Violation.require(
          isConfirmed || standbySince.filter(it -> primary.postgres.timeline() >= it).isEmpty(),
          () -> primary.id + " acknowledges an unreplicated commit in strict mode");
    }
    if (end >= 0 && acknowledged.filter(it -> !isLess(it, wal, end)).isEmpty()) {
      acknowledged = Optional.of(written(wal, end));
    }
  }

  /** Whether a synchronous set has been recorded. */
  private boolean isPromised(EtcdHost primary) {
    return (primary.agent instanceof EtcdAgent agent && agent.own().hasLeft())
        ? agent.view().known().flatMap(ClusterRecord::sync).isPresent()
        : world.service.model.keys().sync().value().isPresent();
  }

  /** A timeline on which nothing was committed yet can be lost. */
  private static Wal written(Wal wal, long end) {
    var branches = wal.branches().stream().filter(it -> it.from() < end).toList();
    return new Wal(wal.systemIdentifier(), branches, end);
  }

  private static boolean isLess(Wal before, Wal wal, long end) {
    return before.isPrefixOf(wal) && before.end() < end;
  }

  /**
   * A member has acquired the leader key, even if it never receives the response.
   *
   * @param isForced whether an operator has accepted the loss of the commits that it does not have,
   *     including later ones of an old primary
   */
  void taken(EtcdHost leader, boolean isForced) {
    forced = Optional.of(leader).filter(_ -> isForced);
    if (isForced) {
      standbySince = Optional.empty();
      acknowledged =
          acknowledged
              .flatMap(all -> leader.postgres.wal.map(all::commonWith))
              .map(it -> written(it, it.end()));
    }
  }

  void forget() {
    standbySince = Optional.empty();
    acknowledged = Optional.empty();
  }

  boolean any() {
    return acknowledged.isPresent();
  }

  void begun(EtcdHost host, Wal wal) {
    if (acknowledged.filter(it -> !it.isPrefixOf(wal)).isPresent()) {
      throw new Violation(
          "%s is the leader without acknowledged commits: %s, and it has %s"
              .formatted(host.id, acknowledged.get().position(), wal.position()));
    }
  }
}
