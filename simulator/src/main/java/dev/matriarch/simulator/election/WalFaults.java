package dev.matriarch.simulator.election;

import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.mutation.Mutation;

/** Leaves WAL in the states that a failure at the worst moment leaves it in. */
final class WalFaults {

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
                  it.postgres.tail.beginLargeRecord();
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

  private void overflowSnapshot() {
    for (var host : world.hosts()) {
      host.postgres.tail.hasOverflowedSnapshot = true;
      cutPower(host, "after a checkpoint with many open subtransactions");
    }
  }

  void aboutToPromote(ElectionHost host) {
    var probability =
        world.mutation == Mutation.PROMOTED_WITH_LESS_WAL || world.arbitrary.areProposed()
            ? 0.5
            : world.mutation == Mutation.NONE ? 0.1 : 0;
    if (isOn && world.injectsFaults && host.postgres.runs() && dice.hits(probability)) {
      world.faults.losses.rollBackWinner(host);
    }
  }

  void drill(Recovery recovery) {
    if (isOn) {
      new DeadLeaderDrill(world, recovery, dice).run();
    }
  }
}
