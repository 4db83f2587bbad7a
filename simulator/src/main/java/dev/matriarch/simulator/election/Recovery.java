package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.election.state.ElectionRole;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.StoreId;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The liveness checks: once the faults have ended, the cluster must become healthy in bounded time.
 */
final class Recovery {
  private static final long CHECK_EVERY_US = 100_000;
  private static final long CHANGE_WITHIN_US = 3_000_000;

  private final ElectionWorld world;

  Recovery(ElectionWorld world) {
    this.world = world;
  }

  void await() {
    world.pauses.end();
    world.remedies.apply(this);
    awaitHealthy("the faults ended");
    var changeBound = world.time.nowUs() + CHANGE_WITHIN_US;
    var asked = new ArrayList<Long>();
    while (!changed(asked) && world.time.nowUs() < changeBound) {}
    if (world.time.nowUs() >= changeBound) {
      throw new LivenessFailure("a healthy cluster does not commit a configuration change");
    }
    awaitHealthy("a configuration change");
    if (world.layout.cascades()) {
      world.time.runUntil(world.time.nowUs() + SyncRecovery.AFTERMATH_US, world.referee::check);
      awaitHealthy("the aftermath of the faults");
      var leader = leader().orElseThrow();
      world.cascades.awaited(leader, it -> isNeeded(leader, it), world.referee::check);
      awaitHealthy("the failure of a parent");
    }
    if (world.setup.synchronous()) {
      new SyncRecovery(world, this).await();
    }
    // This also covers commits that were acknowledged after the leader's election.
    leader()
        .flatMap(world.commits::lackedBy)
        .ifPresent(it -> {
          throw new Violation("in the end " + it);
        });
  }

  /**
   * Whether the standby must stream from the leader. All must if the set lacks copies, which can be
   * permanent for a random set or one that needs a second site.
   */
  private boolean isNeeded(ElectionHost leader, Host standby) {
    var isBlocked =
        world
            .syncConfig
            .policy()
            .filter(it -> !world.sites.mayCommit(world.sites.placed(it), leader));
    return (world.setup.synchronous() && world.syncConfig.policy().isEmpty())
        || isBlocked.isPresent()
        || leader
            .disk
            .record()
            .flatMap(ClusterRecord::sync)
            .filter(it -> it.names(standby.id))
            .isPresent();
  }

  void awaitHealthy(String after) {
    var bound = world.time.nowUs() + 4 * world.setup.longTtlMs() * 1000 + 10_000_000;
    await(bound - world.time.nowUs(), this::missing)
        .ifPresent(it -> {
          throw new LivenessFailure("not healthy after %s: %s".formatted(after, it));
        });
  }

  /**
   * Requests a change, and returns whether it was chosen. Delayed messages may still make it fail.
   * Earlier requests count too: behind a backlog, each takes longer than one check.
   */
  private boolean changed(List<Long> asked) {
    var change = world.change(false, world.setup.ttlMs());
    leader().ifPresent(it -> asked.add(it.agent.ask(change)));
    world.time.runUntil(world.time.nowUs() + CHECK_EVERY_US, world.referee::check);
    return asked.stream()
        .flatMap(it -> world.referee.verdict(it).stream())
        .anyMatch(ElectionEffect.Verdict.Chosen.class::isInstance);
  }

  /**
   * Runs until the check finds no problem or {@code withinUs} has passed; returns the last result.
   */
  Optional<String> await(long withinUs, Supplier<Optional<String>> check) {
    var boundUs = world.time.nowUs() + withinUs;
    var missing = check.get();
    while (missing.isPresent() && world.time.nowUs() < boundUs) {
      world.time.runUntil(world.time.nowUs() + CHECK_EVERY_US, world.referee::check);
      missing = check.get();
    }
    return missing;
  }

  Optional<ElectionHost> leader() {
    return world.hosts().stream().filter(it -> it.lease().isPresent()).findFirst();
  }

  private Optional<String> missing() {
    var leader = leader();
    if (leader.isEmpty()) {
      return Optional.of("no leader");
    }
    if (!(leader.get().agent.view() instanceof LeaseView.Mine mine)
        || !(leader.get().agent.state.role() instanceof ElectionRole.Leading leading)) {
      return Optional.of("the leader is seeking reelection");
    }
    if (leader.get().agent.supervisor().node().switchover().isPresent()) {
      return Optional.of("a switchover is in progress");
    }
    if (leader.get().agent.supervisor().node().stop().asked()) {
      return Optional.of("the leader's agent is stopping");
    }
    var record = mine.record();
    var postgres = leader.get().postgres;
    if (postgres.phase != Postgres.Phase.PRIMARY
        || postgres.stopping
        || postgres.timeline() != record.timeline()) {
      return Optional.of("the leader's PostgreSQL is " + postgres.phase);
    }
    for (var host : world.hosts()) {
      if (!host.agent.isUp()) {
        return Optional.of(host.id + " is not up yet");
      }
      if (!host.disk.version().equals(leading.chosen().version())) {
        return Optional.of(host.id + " does not have the newest record");
      }
      if (!host.disk.store().equals(record.voters().stores().get(host.id))) {
        return Optional.of(host.id + " has no vote");
      }
    }
    if (record.voters().stores().containsValue(StoreId.UNKNOWN)) {
      return Optional.of("an unknown voter");
    }
    if (record.outgoing().isPresent()) {
      return Optional.of("a membership change is incomplete");
    }
    return record.systemIdentifier().isEmpty()
        ? Optional.of("no system identifier")
        : world.hosts().stream()
            .filter(it -> it != leader.get() && !follows(it, leader.get()))
            .findFirst()
            .map(it -> it.id + " is not following the leader");
  }

  /** A witness and a host with another cluster's data need not follow. */
  static boolean follows(ElectionHost host, ElectionHost leader) {
    var its = host.postgres.wal.map(Wal::systemIdentifier);
    var foreign =
        its.isPresent()
            && !its.equals(leader.postgres.wal.map(Wal::systemIdentifier))
            && leader
                .disk
                .record()
                .filter(it -> it.supersedes(its.get(), host.postgres.generation))
                .isEmpty();
    return host.witness
        || foreign
        || (host.postgres.phase == Postgres.Phase.STANDBY
            && host.postgres.timeline() == leader.postgres.timeline()
            && host.postgres.replication.isFedBy(leader));
  }
}
