package dev.matriarch.simulator.election;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.sync.IncarnationName;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.sync.Strictness;
import dev.matriarch.protocol.sync.SyncMode;
import dev.matriarch.protocol.sync.SyncPolicy;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.mark.Mark;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The liveness checks of synchronous mode after the faults: commits are acknowledged, the set
 * matches the configuration, and a member that dies is soon removed.
 */
final class SyncRecovery {
  private static final long COMMIT_WITHIN_US = 15_000_000;
  private static final long SETTLED_WITHIN_US = 10_000_000;

  /** Replacing a dead member takes three changes, each with its report. */
  private static final long LEAVES_WITHIN_US = 1_500_000;

  static final long AFTERMATH_US = 5_000_000;
  private static final long BACKLOG_US = 3_000_000;
  private static final long DEAD_US = 5_000_000;

  private final ElectionWorld world;
  private final Recovery recovery;

  SyncRecovery(ElectionWorld world, Recovery recovery) {
    this.world = world;
    this.recovery = recovery;
  }

  void await() {
    // Let the delayed effects of the faults pass.
    world.time.runUntil(world.time.nowUs() + AFTERMATH_US, world.referee::check);
    recovery.awaitHealthy("the aftermath of the faults");
    var policy = world.syncConfig.policy();
    if (policy.isEmpty()) {
      commitsAreAcknowledged();
      return;
    }
    if (!world.layout.isFlat()) {
      awaitedWithLayout(world.sites.placed(policy.get()));
      return;
    }
    settled(policy.get());
    if (!world.syncConfig.isSynchronous() || isHeld(policy.get())) {
      return;
    }
    commitsAreAcknowledged();
    slowStandbysAreAwaited(policy.get());
    var victim = record().sync().flatMap(this::otherMember);
    if (victim.isPresent()) {
      deadMemberLeaves(policy.get(), victim.get());
      recovery.awaitHealthy("a member of the synchronous set failed");
      settled(policy.get());
    }
  }

  /** Which standbys are chosen depends on cascades and sites, but not how many. */
  private void awaitedWithLayout(SyncPolicy policy) {
    var leader = recovery.leader().orElseThrow();
    if (policy.mode() == SyncMode.OFF || !world.sites.mayCommit(policy, leader)) {
      return;
    }
    var standbys = Math.min(policy.nodeCount(), world.sites.eligible(leader).count());
    recovery
        .await(
            SETTLED_WITHIN_US,
            () ->
                Optional.of("the synchronous set has too few copies")
                    .filter(_ -> record().sync().filter(it -> it.copies() > standbys).isEmpty()))
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
    commitsAreAcknowledged();
    world.sites.awaited(policy, recovery, this::commitsAreAcknowledged);
  }

  /** All standbys lose their connections, and reconnect only after replaying their backlogs. */
  private void slowStandbysAreAwaited(SyncPolicy policy) {
    var leader = recovery.leader().orElseThrow();
    var standbys = usable();
    if (isStrict(policy) || standbys.isEmpty()) {
      return;
    }
    world.trace.note(leader.id, () -> "*** its standbys fall behind in replay, and disconnect");
    var caughtUpUs = world.time.nowUs() + BACKLOG_US;
    standbys.forEach(it -> it.postgres.tail.delayReplay(BACKLOG_US));
    commitsAreAcknowledged();
    standbys.forEach(it -> it.postgres.replication.disconnect());
    world.time.runUntil(
        Math.max(caughtUpUs, world.time.nowUs()),
        () -> {
          world.referee.check();
          Violation.require(
              leader.postgres.replication.inForce.names().count() > 0,
              () -> leader.id + " commits alone while a standby is catching up");
        });
    commitsAreAcknowledged();
    world.time.runUntil(world.time.nowUs() + LEAVES_WITHIN_US, world.referee::check);
    settled(policy);
  }

  private void commitsAreAcknowledged() {
    var before = world.commits.count();
    recovery
        .await(
            COMMIT_WITHIN_US,
            () ->
                world.commits.count() < before + 3
                    ? Optional.of("no commit is acknowledged")
                    : Optional.empty())
        .ifPresent(it -> {
          throw new LivenessFailure(it + " in a healthy cluster");
        });
  }

  private void settled(SyncPolicy policy) {
    recovery
        .await(SETTLED_WITHIN_US, () -> unsettled(policy))
        .ifPresent(it -> {
          throw new LivenessFailure(
              "the synchronous set does not converge to the configuration: " + it);
        });
  }

  private Optional<String> unsettled(SyncPolicy policy) {
    var leader = recovery.leader();
    if (leader.isEmpty()) {
      return Optional.of("no leader");
    }
    var replication = leader.get().postgres.replication;
    var sync = record().sync();
    // Strict mode keeps members in the set that never return, and these need not be named.
    var absent = new HashSet<>(sync.map(SyncSet::members).orElse(Set.of()));
    absent.remove(incarnation(leader.get()));
    replication.connected().forEach(it -> absent.remove(it.identity()));
    absent.removeIf(it -> replication.inForce.names().names(IncarnationName.format(it)));
    var inForce =
        replication
                .inForce
                .values()
                .equals(List.of(StandbyNames.of(policy.settingFor(sync, absent), leader.get().id)))
            && (policy.mode() != SyncMode.OFF || sync.isEmpty());
    return inForce && isAsAsked(policy, sync)
        ? Optional.empty()
        : Optional.of(
            "%s with %s, but PostgreSQL uses %s"
                .formatted(policy, sync, replication.inForce.values()));
  }

  private boolean isAsAsked(SyncPolicy policy, Optional<SyncSet> sync) {
    if (policy.mode() == SyncMode.OFF) {
      return sync.isEmpty();
    }
    var usable = usable();
    var copies = Math.min(policy.nodeCount(), usable.size()) + 1;
    if (usable.isEmpty()) {
      return isStrict(policy) || sync.filter(it -> it.copies() == 1).isPresent();
    }
    return sync.filter(it -> it.copies() == copies)
        .filter(it ->
            policy.mode() == SyncMode.PRIORITY
                ? it.members().size() == copies && isBest(it, usable)
                : it.members().size() == usable.size() + 1)
        .isPresent();
  }

  /** Whether no standby outside the set has better tags than a member. */
  private boolean isBest(SyncSet set, List<ElectionHost> usable) {
    var least =
        usable.stream()
            .filter(it -> set.members().contains(incarnation(it)))
            .mapToInt(SyncRecovery::rank)
            .min();
    return usable.stream()
        .filter(it -> !set.members().contains(incarnation(it)))
        .allMatch(it -> rank(it) <= least.orElse(0));
  }

  private static int rank(ElectionHost host) {
    return host.tags().syncPriority() + (host.tags().mayLead() ? 1000 : 0);
  }

  private static Incarnation incarnation(ElectionHost host) {
    return new Incarnation(host.id, host.postgres.replication.incarnation);
  }

  private List<ElectionHost> usable() {
    var leader = recovery.leader().orElseThrow();
    return world.hosts().stream()
        .filter(it -> it != leader && !it.witness && it.tags().syncPriority() > 0)
        .filter(it -> it.postgres.replication.follows(leader))
        .toList();
  }

  private boolean isHeld(SyncPolicy policy) {
    return policy.requiresStandby(Optional.of(record())) && usable().isEmpty();
  }

  private static boolean isStrict(SyncPolicy policy) {
    return policy.strictness() != Strictness.OFF;
  }

  private ClusterRecord record() {
    return recovery.leader().map(it -> it.agent.view()).stream()
        .filter(LeaseView.Mine.class::isInstance)
        .map(it -> ((LeaseView.Mine) it).record())
        .findFirst()
        .orElseThrow(() -> new LivenessFailure("the leader is lost in a healthy cluster"));
  }

  private Optional<ElectionHost> otherMember(SyncSet set) {
    var leader = recovery.leader().orElseThrow();
    return set.members().stream()
        .map(it -> world.host(it.node()))
        .filter(it -> it != leader)
        .min((one, other) -> one.id.compareTo(other.id));
  }

  /**
   * Checks that a dead member is removed within the grace period plus the time for the changes. In
   * strict mode it stays if no standby can replace it.
   */
  private void deadMemberLeaves(SyncPolicy policy, ElectionHost victim) {
    var dead = incarnation(victim);
    var others = usable().size() - 1;
    world.trace.note(victim.id, () -> "*** a member of the set dies");
    victim.crash(DEAD_US);
    if (others == 0 && isStrict(policy)) {
      return;
    }
    var within = SyncPolicy.ALONE_AFTER.toNanos() / 1000 + LEAVES_WITHIN_US;
    // The end of an earlier outage may restart the host meanwhile.
    recovery
        .await(
            within,
            () ->
                !victim.on && record().sync().filter(it -> it.members().contains(dead)).isPresent()
                    ? Optional.of(
                        "%s is down, but still in the synchronous set after %d us"
                            .formatted(dead, within))
                    : Optional.empty())
        .ifPresent(it -> {
          throw new LivenessFailure(it);
        });
    world.marks.reached(Mark.DEAD_MEMBER_LEFT);
    commitsAreAcknowledged();
  }
}
