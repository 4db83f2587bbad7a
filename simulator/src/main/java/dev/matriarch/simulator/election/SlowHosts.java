package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.Dice;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.mark.Mark;
import dev.matriarch.simulator.world.Postgres;
import java.util.HashSet;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Disks and links become slow, and stay so. The leader must keep its primary through a change of
 * the record, and both a switchover and the loss of the leader must end with a primary that stays.
 */
final class SlowHosts {
  private static final long STAYS_US = 15_000_000;

  private final ElectionWorld world;
  private final Dice dice;
  private final Recovery recovery;
  private final long saveUs;
  private final long linkUs;

  SlowHosts(ElectionWorld world) {
    this.world = world;
    dice = world.dice.stream("slow hosts");
    recovery = new Recovery(world);
    saveUs = (long) dice.of(0, 600_000, 600_000, 1_500_000, 4_000_000);
    linkUs = (long) (saveUs == 0 ? dice.of(300_000, 700_000) : dice.of(0, 0, 300_000));
  }

  void run() {
    var ttlMs = world.setup.ttlMs();
    world.hosts().forEach(it -> it.tag("nosync", false)); // a failover needs a synchronous standby
    if (dice.hits(0.4) && world.syncConfig.lasting() == Strictness.OFF) {
      ttlMs = 5_000;
      world.syncConfig.change(SyncPolicy.ASYNCHRONOUS);
      change(ttlMs);
    }
    var share = dice.of(0.5, 1, 1);
    for (var host : world.hosts()) {
      if (dice.hits(share)) {
        world.faults.note(
            host, "from now on a save takes %d us, and a message %d us".formatted(saveUs, linkUs));
        host.saveUs = saveUs;
        host.fenceMinUs = saveUs;
        world.network.slow(host.id, linkUs);
      }
    }
    if (dice.hits(0.5)) {
      change(ttlMs);
    }
    if (dice.hits(0.5)) {
      var leader = primary().orElseThrow();
      var others = world.hosts().stream().filter(it -> it != leader && !it.witness).toList();
      world.faults.stepDown(leader, Optional.of(dice.of(others).id));
      passes(1_000_000);
      // Over slow links, pausing PgBouncer takes longer than that.
      await(
          "a switchover",
          "the primary does not stop",
          () ->
              !leader.agent.isUp() || leader.agent.supervisor().node().clients().hold().isEmpty());
      awaitPrimary("a switchover");
    }
    loseLeader();
    for (var host : world.hosts()) {
      host.saveUs = 0;
      host.fenceMinUs = 0;
    }
    world.network.calm();
    recovery.awaitHealthy("the slow period");
  }

  private void change(long ttlMs) {
    var leader = primary().orElseThrow();
    var id = leader.agent.ask(world.change(false, ttlMs));
    stays(leader);
    await(
        "a change",
        "it is not chosen",
        () ->
            world
                .referee
                .verdict(id)
                .filter(ElectionEffect.Verdict.Chosen.class::isInstance)
                .isPresent());
  }

  private void loseLeader() {
    await(
        "the last step",
        "the leader has no synchronous standby",
        () -> primary().filter(this::canBeReplaced).isPresent());
    var leader = primary().orElseThrow();
    world.faults.note(leader, "the host is off");
    leader.crash(Long.MAX_VALUE / 4);
    awaitPrimary("the loss of the leader");
    world.marks.reached(Mark.ELECTED_WHILE_SLOW);
    leader.clock = leader.clock.rebooted(world.time.nowUs(), 0);
    leader.start();
  }

  private boolean canBeReplaced(ElectionHost leader) {
    var sets = new HashSet<>(leader.agent.changingSets());
    world.hosts().forEach(it -> it.disk.record().flatMap(ClusterRecord::sync).ifPresent(sets::add));
    return sets.stream().allMatch(it -> it.copies() > 1);
  }

  private void awaitPrimary(String after) {
    await(after, "there is no primary", () -> primary().isPresent());
    stays(primary().orElseThrow());
  }

  private void await(String after, String problem, BooleanSupplier isDone) {
    recovery
        .await(
            30_000_000 + 25 * (saveUs + 2 * linkUs),
            () -> Optional.of(problem).filter(_ -> !isDone.getAsBoolean()))
        .ifPresent(it -> {
          throw new LivenessFailure("on slow hosts, after %s: %s".formatted(after, it));
        });
  }

  private void stays(ElectionHost leader) {
    var run = leader.postgres.run();
    passes(STAYS_US);
    if (leader.lease().isEmpty() || leader.postgres.run() != run) {
      throw new LivenessFailure(
          "the primary on %s was stopped although hosts were only slow".formatted(leader.id));
    }
  }

  private Optional<ElectionHost> primary() {
    return recovery
        .leader()
        .filter(it -> it.postgres.phase == Postgres.Phase.PRIMARY && !it.postgres.stopping);
  }

  private void passes(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }
}
