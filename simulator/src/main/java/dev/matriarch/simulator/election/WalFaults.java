package dev.matriarch.simulator.election;

import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;

/** Leaves WAL in the states that a failure at the worst moment leaves it in. */
final class WalFaults {
  private static final long FAILS_OVER_WITHIN_US = 15_000_000;

  private final ElectionWorld world;
  private final Dice dice;
  private boolean isOn;

  WalFaults(ElectionWorld world) {
    this.world = world;
    dice = world.dice.stream("WAL faults");
  }

  void begin() {
    isOn = world.mutation == Mutation.NONE ? dice.hits(0.4) : world.mutation.needsWalFaults();
    if (!isOn) {
      return;
    }
    for (var host : world.hosts()) {
      host.postgres.tail.interruptions = 0.4;
      host.postgres.tail.onUnfinished =
          from -> {
            if (dice.hits(0.15)) {
              world.faults.soon(
                  1, () -> cutPower(world.host(from.id), "while it sends a first segment"));
            }
          };
    }
    world.repeatDuringFaults(
        4_000_000,
        () -> dice.of(world.hosts()).postgres.tail.delayReplay(dice.between(100_000, 2_000_000)));
    world.repeatDuringFaults(
        15_000_000,
        () ->
            world.hosts().stream()
                .filter(it -> it.postgres.isManagedPrimary())
                .forEach(it -> {
                  cutRecord(it);
                  cutPower(it, "inside a large record");
                }));
    world.repeatDuringFaults(30_000_000, this::overflowSnapshot);
  }

  void end() {
    world.hosts().forEach(it -> it.postgres.tail.interruptions = 0);
  }

  private void cutPower(ElectionHost host, String when) {
    if (host.on) {
      world.faults.note(host, "loses power " + when);
      host.crash(dice.between(500_000, 3_000_000));
    }
  }

  /** The primary has begun a record that it will never finish. */
  private void cutRecord(ElectionHost primary) {
    world.hosts().stream()
        .filter(it -> it == primary || it.postgres.replication.follows(primary))
        .filter(it -> it.postgres.wal.equals(primary.postgres.wal))
        .forEach(it -> it.postgres.tail.cut(1));
  }

  private void overflowSnapshot() {
    for (var host : world.hosts()) {
      host.postgres.tail.hasOverflowedSnapshot = true;
      cutPower(host, "after a checkpoint with many open subtransactions");
    }
  }

  void aboutToPromote(ElectionHost host) {
    var probability =
        world.mutation == Mutation.PROMOTED_WITH_LESS_WAL
            ? 0.5
            : world.mutation == Mutation.NONE ? 0.1 : 0;
    if (isOn && world.injectsFaults && host.postgres.runs() && dice.hits(probability)) {
      world.faults.losses.rollBackWinner(host);
    }
  }

  /** A healthy cluster must fail over during a bulk load without the help of the dead host. */
  void loseLeaderForGood(Recovery recovery) {
    if (!isOn
        || !world.layout.isFlat()
        || world.syncConfig.policy().isEmpty()
        || !world.syncConfig.isSynchronous()) {
      return;
    }
    recovery.awaitHealthy("the last checks");
    var leader = recovery.leader().orElseThrow();
    var standbys = world.sites.eligible(leader).toList();
    if (standbys.isEmpty()) {
      return;
    }
    var slow = dice.of(standbys);
    if (standbys.stream().noneMatch(it -> it != slow && it.tags().mayLead())) {
      return;
    }
    var tags = slow.fileTags;
    slow.tag("nofailover", true);
    world.time.runUntil(world.time.nowUs() + SyncRecovery.AFTERMATH_US, world.referee::check);
    slow.postgres.tail.delayReplay(2_000_000);
    cutRecord(leader);
    world.faults.note(leader, "loses power during a bulk load, and stays down");
    leader.crash(2 * FAILS_OVER_WITHIN_US);
    recovery
        .await(
            FAILS_OVER_WITHIN_US,
            () ->
                Optional.of("there is no primary without the dead leader")
                    .filter(_ ->
                        recovery.leader().filter(it -> it.postgres.isManagedPrimary()).isEmpty()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
    slow.fileTags = tags;
    leader.crash(1); // ends the outage
    recovery.await();
  }
}
