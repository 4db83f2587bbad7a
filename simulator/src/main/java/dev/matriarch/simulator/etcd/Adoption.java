package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.record.Generation;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.EtcdMark;

/**
 * Agents start on stopped servers while etcd has no keys. The last primary starts late, and the
 * first leader must have all of its WAL.
 */
final class Adoption {
  private static final long SECOND_US = 1_000_000;
  private static final long TIMEOUT_US = 60 * SECOND_US;

  private Adoption() {}

  static void run(EtcdWorld world) {
    var dice = world.dice;
    var last = dice.of(world.hosts());
    var old = Wal.initial("adopted");
    var newest = (dice.hits(0.5) ? old.promoted(2, world.nextId()) : old).grown(50);
    for (var host : world.hosts()) {
      if (host == last) {
        host.postgres.provided(newest, true, Generation.NONE);
      } else if (dice.hits(0.8)) {
        // On an older timeline, diverged WAL may end later.
        host.postgres.has(old.grown(dice.between(0, 45L * newest.timeline())));
      }
    }
    // Empty members alone wait only for loop_wait.
    var hasStandby =
        world.hosts().stream().anyMatch(it -> it != last && it.postgres.wal.isPresent());
    for (var host : world.hosts()) {
      var latestUs = host == last && hasStandby ? 2 * SECOND_US : SECOND_US / 4;
      world.time.after(dice.between(0, latestUs), host::start);
    }
    last.postgres.faults.cannotStart = true;
    world.time.after(
        dice.between(0, 10 * SECOND_US), () -> last.postgres.faults.cannotStart = false);
    if (dice.hits(0.5)) {
      world.time.after(
          dice.between(3 * SECOND_US, 5 * SECOND_US),
          () -> last.restartAgent(dice.between(0, 8 * SECOND_US)));
    }
    world.injectsFaults = false;
    while (world.service.model.keys().initialize().value().isEmpty()) {
      if (world.time.nowUs() > TIMEOUT_US) {
        throw new LivenessFailure("no member bootstraps the cluster from the stopped servers");
      }
      world.time.runUntil(world.time.nowUs() + SECOND_US / 10, world.referee::check);
      for (var host : world.hosts()) {
        Violation.require(
            host == last || !host.agent.leads(),
            () -> "%s bootstraps although %s has more WAL".formatted(host.id, last.id));
      }
    }
    world.injectsFaults = true;
    world.marks.reached(EtcdMark.ADOPTED);
  }
}
