package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.etcd.mutation.EtcdRule;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.world.Postgres;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Loses one host of a recovered cluster at a bad moment, and keeps it off until another member is
 * the primary. During the faults every host returns, which would hide a cluster that waits for it.
 */
final class FailoverDrill {
  private static final long SECOND_US = 1_000_000;
  private static final long LOOK_EVERY_US = 10_000;

  /** The longest lease, and the time for which a candidate yields to others. */
  private static final long WITHIN_US = 25 * SECOND_US;

  private final EtcdWorld world;
  private final Dice dice;
  private final SyncMode mode;

  FailoverDrill(EtcdWorld world) {
    this.world = world;
    dice = world.dice.stream("failover drill");
    mode = world.setup.timing().mode();
  }

  void run() {
    // A member whose bootstrap was overtaken keeps the data of another cluster.
    var clusters = world.hosts().stream().map(it -> it.postgres.wal.map(Wal::systemIdentifier));
    if (clusters.distinct().count() > 1) {
      return;
    }
    passes(3 * SECOND_US);
    await("the synchronous set does not settle", this::isSettled);
    var leader = primary().orElseThrow();
    var standbys = world.hosts().stream().filter(it -> it != leader).toList();
    var holder =
        dice.of(standbys.stream().filter(it -> mode == SyncMode.OFF || isListed(it)).toList());
    var other = standbys.stream().filter(it -> it != holder).findFirst().orElseThrow();
    var rules = List.of(EtcdRule.FORCED_FETCH, EtcdRule.FETCH, EtcdRule.KEEPS_HOLDERS);
    var rule = mode == SyncMode.OFF ? EtcdRule.FORCED_FETCH : world.off.orElse(dice.of(rules));
    if (rule == EtcdRule.KEEPS_HOLDERS) {
      loseSuccessor(leader, holder);
    } else {
      loseLeader(leader, holder, other, rule == EtcdRule.FORCED_FETCH);
    }
    for (var host : world.hosts()) {
      host.tag("nofailover", false);
      host.isKeptOff = false;
      host.start();
    }
  }

  /** Only a standby that may not be promoted has all commits. */
  private void loseLeader(EtcdHost leader, EtcdHost holder, EtcdHost behind, boolean forces) {
    var pauses = forces && dice.hits(0.5);
    if (pauses) {
      var _ = EtcdFaults.configure((EtcdAgent) leader.agent, Map.of("pause", true));
      await("no pause", () -> world.hosts().stream().allMatch(it -> it.agent.knowsPause()));
    }
    behind.stalled = true;
    await(
        "no WAL is written",
        () -> holder.postgres.position().compareTo(behind.postgres.position()) > 0);
    passes(dice.between(0, SECOND_US / 2));
    holder.tag("nofailover", !pauses);
    lose(leader);
    behind.stalled = false;
    var held = holder.postgres.wal.orElseThrow();
    if (forces) {
      world.slots.failoverForced();
      request(new FailoverKey(Optional.empty(), Optional.of(behind.id), Optional.empty()));
    }
    await("no primary, although a standby has all commits", () -> primary().isPresent());
    Violation.require(
        held.isPrefixOf(primary().orElseThrow().postgres.wal.orElseThrow()),
        () -> "the failover has lost WAL that %s has".formatted(holder.id));
    world.marks.reached(forces ? EtcdMark.FETCHED_BEFORE_FORCE : EtcdMark.FETCHED_FOR_THE_PROOF);
  }

  /** The successor dies before it has chosen its own synchronous standbys, or while it does. */
  private void loseSuccessor(EtcdHost leader, EtcdHost successor) {
    request(new FailoverKey(Optional.of(leader.id), Optional.of(successor.id), Optional.empty()));
    await(
        "the switchover neither happens nor is refused",
        () -> hasKey(successor) || world.service.model.keys().failover().value().isEmpty());
    if (hasKey(successor)) {
      passes(dice.between(0, dice.hits(0.5) ? SECOND_US / 10 : SECOND_US));
      lose(successor);
      await("no primary, although the former one has all commits", () -> primary().isPresent());
      world.marks.reached(EtcdMark.SUCCESSOR_LOST);
    }
  }

  private void lose(EtcdHost host) {
    host.note(() -> "the host dies, and stays off");
    host.isKeptOff = true;
    host.crash(SECOND_US);
  }

  private void request(FailoverKey order) {
    world.trace.note(order.member().orElseThrow(), () -> "an operator wants " + order);
    var _ =
        world.service.model.write(
            new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(order))));
  }

  private boolean isSettled() {
    var standbys = sync().map(it -> it.standbys().size()).orElse(0);
    return primary().isPresent()
        && standbys
            == switch (mode) {
              case OFF -> 0;
              case PRIORITY -> 1;
              case QUORUM -> 2;
            };
  }

  private boolean isListed(EtcdHost host) {
    return sync().orElseThrow().standbys().contains(host.id);
  }

  private Optional<SyncKey> sync() {
    return world.service.model.keys().sync().value();
  }

  private boolean hasKey(EtcdHost host) {
    var leader = world.service.model.keys().leader().map(LeaderKey::name);
    return leader.equals(Optional.of(host.id.value()));
  }

  private Optional<EtcdHost> primary() {
    return world.hosts().stream()
        .filter(it -> it.agent.leads() && it.postgres.phase == Postgres.Phase.PRIMARY)
        .findFirst();
  }

  private void await(String failure, BooleanSupplier condition) {
    for (var spent = 0L; !condition.getAsBoolean(); spent += LOOK_EVERY_US) {
      if (spent > WITHIN_US) {
        throw new LivenessFailure(failure);
      }
      passes(LOOK_EVERY_US);
    }
  }

  private void passes(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }
}
