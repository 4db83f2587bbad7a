package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Postgres;
import java.util.Optional;

/** What clients were told to be done. Where commits wait for standbys it must never be lost. */
final class Commits {
  private final StoreWorld world;
  private Optional<Wal> acknowledged = Optional.empty();

  /** The leader, if an operator has made it one whatever is lost. */
  private Optional<StoreHost> forced = Optional.empty();

  Commits(StoreWorld world) {
    this.world = world;
  }

  /** Something was written on {@code primary}, or confirmed to it. */
  void look(StoreHost primary) {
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
      return; // the cluster is being made, and may be made anew by another member
    }
    long end = primary.postgres.replication.acknowledgeable().orElse(-1L);
    if (end >= 0 && acknowledged.filter(it -> !isLess(it, wal, end)).isEmpty()) {
      acknowledged = Optional.of(written(wal, end));
    }
  }

  /** Whether a synchronous set says on whom its commits are. */
  private boolean isPromised(StoreHost primary) {
    return (primary.agent instanceof StoreAgent agent && agent.own().hasLeft())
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
   * Somebody has the leader's key, whether it hears of that or not.
   *
   * @param isForced an operator has made it lead, and accepted that commits are lost; what a
   *     primary of old adds is given up as well
   */
  void taken(StoreHost leader, boolean isForced) {
    forced = Optional.of(leader).filter(_ -> isForced);
    acknowledged = acknowledged.filter(_ -> !isForced);
  }

  void forget() {
    acknowledged = Optional.empty();
  }

  boolean any() {
    return acknowledged.isPresent();
  }

  void begun(StoreHost host, Wal wal) {
    if (acknowledged.filter(it -> !it.isPrefixOf(wal)).isPresent()) {
      throw new Violation(
          "%s is the leader without acknowledged commits: %s, and it has %s"
              .formatted(host.id, acknowledged.get().position(), wal.position()));
    }
  }
}
