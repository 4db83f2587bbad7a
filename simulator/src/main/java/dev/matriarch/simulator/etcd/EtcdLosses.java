package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.world.Postgres;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Wipes data directories, replaces them with an old backup, or runs a standby as a primary, often
 * as the leader fails.
 */
final class EtcdLosses {
  private static final long SECOND_US = 1_000_000;

  private final EtcdWorld world;
  private final Dice dice;
  private Optional<Wal> backup = Optional.empty();

  /** The hosts that have lost their data, and have not followed a leader since. */
  private final Set<EtcdHost> lost = new HashSet<>();

  EtcdLosses(EtcdWorld world) {
    this.world = world;
    dice = world.dice.stream("losses");
  }

  void begin() {
    if (world.setup.patroni() == 0
        && !world.leaves
        && world.off.map(EtcdRule::needsLostData).orElseGet(() -> dice.hits(0.5))) {
      world.repeatDuringFaults(2 * SECOND_US, () -> leader().ifPresent(this::backUpOrLose));
    }
  }

  private Optional<EtcdHost> leader() {
    return world.hosts().stream()
        .filter(it -> it.agent.leads() && it.postgres.phase == Postgres.Phase.PRIMARY)
        .findFirst();
  }

  private void backUpOrLose(EtcdHost leader) {
    lost.removeIf(it -> it == leader || it.postgres.replication.isFedBy(leader));
    if (!world.hosts().stream().allMatch(this::hasClusterData)) {
      return;
    }
    if (backup.isEmpty() || dice.hits(0.2)) {
      backup = leader.postgres.wal;
      return;
    }
    var host = dice.of(world.hosts());
    var lagging = dice.of(world.hosts().stream().filter(it -> it != host && it != leader).toList());
    lagging.stalled = true;
    world.time.after(
        dice.between(0, SECOND_US / 2),
        () -> {
          lagging.stalled = false;
          if (world.injectsFaults && lost.isEmpty()) {
            lose(host, leader);
          }
        });
  }

  private void lose(EtcdHost host, EtcdHost leader) {
    lost.add(host);
    var isRunByHand = world.off.isEmpty() && isFollowing(host, leader) && dice.hits(0.3);
    host.crash(dice.between(SECOND_US / 10, 2 * SECOND_US));
    if (isRunByHand) {
      host.note(() -> "an operator runs PostgreSQL as a primary without standby.signal");
      world.marks.reached(EtcdMark.RUN_BY_HAND);
      host.postgres.runByHand(dice.of(List.of(10L, 1_000L, 100_000L)), dice.hits(0.7));
    } else if (dice.hits(0.3)) {
      host.note(() -> "its data is wiped");
      world.marks.reached(EtcdMark.DIRECTORY_WIPED);
      host.postgres.wiped();
    } else {
      host.note(() -> "its data is replaced by an old backup");
      world.marks.reached(EtcdMark.BACKUP_RESTORED);
      host.postgres.has(backup.orElseThrow());
    }
    if (!isRunByHand && !world.off.equals(Optional.of(EtcdRule.COPY_CATCHES_UP))) {
      host.postgres.replication.incarnation = Incarnation.COPY;
    }
    if (host != leader && dice.hits(0.6)) {
      leader.note(() -> "the host dies");
      leader.crash(dice.between(SECOND_US, 20 * SECOND_US));
    }
  }

  private static boolean isFollowing(EtcdHost host, EtcdHost leader) {
    return leader.postgres.phase == Postgres.Phase.PRIMARY
        && host.postgres.replication.isFedBy(leader)
        && host.postgres.timeline() == leader.postgres.timeline();
  }

  private boolean hasClusterData(EtcdHost host) {
    var cluster = world.service.model.keys().initialize().value();
    return cluster.isPresent()
        && !host.postgres.foreign
        && cluster.equals(host.postgres.wal.map(Wal::systemIdentifier));
  }

  /** The member that an operator must fail over to, if too much was lost for an election. */
  Optional<EtcdHost> lastResort() {
    var sync = world.service.model.keys().sync().value();
    var lacksQuorum =
        sync.filter(it -> it.members().stream().filter(this::isIntact).count() <= it.quorum())
            .isPresent();
    return world.hosts().stream()
        .filter(this::hasClusterData)
        // In synchronous mode a restored backup is not elected, however recent it is.
        .filter(it -> lacksQuorum || sync.isEmpty() || isIntact(it.id))
        .max(Comparator.comparing(it -> it.postgres.position()))
        .filter(best -> lacksQuorum || (!lost.isEmpty() && lag(best) > world.setup.lagMaxBytes()));
  }

  private boolean isIntact(NodeId member) {
    var postgres = world.host(member).postgres;
    return postgres.replication.incarnation != Incarnation.COPY && !postgres.foreign;
  }

  /** Behind the last leader's report, without WAL that has diverged. */
  private long lag(EtcdHost host) {
    var keys = world.service.model.keys();
    var end = keys.status().value().map(StatusKey::end).orElse(Lsn.ZERO);
    return keys.history().value().orElse(List.of()).stream()
        .filter(it -> it.timeline() >= host.postgres.timeline())
        .mapToLong(it -> it.fork().bytesBehind(end))
        .reduce(host.postgres.position().lsn().bytesBehind(end), Math::max);
  }
}
