package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.simulator.basis.LivenessFailure;
import dev.matriarch.simulator.world.Host;
import dev.matriarch.simulator.world.Postgres;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks that the cluster recovers within a bounded time after the faults have ended. */
final class EtcdRecovery {
  private static final long LOOK_EVERY_US = 200_000;
  private static final long HEALTHY_WITHIN_US = 45_000_000;
  private static final long CHANGE_WITHIN_US = 5_000_000;

  private final EtcdWorld world;

  EtcdRecovery(EtcdWorld world) {
    this.world = world;
  }

  void awaited() {
    passes(CHANGE_WITHIN_US); // hosts that are off come back, and a pause ends
    var bound = world.time.nowUs() + HEALTHY_WITHIN_US;
    var hasForced = false;
    var missing = missing();
    while (missing.isPresent()) {
      if (world.time.nowUs() > bound) {
        if (hasForced || !forcesFailover()) {
          throw new LivenessFailure("not healthy after the faults ended: " + missing.get());
        }
        hasForced = true;
        bound = world.time.nowUs() + HEALTHY_WITHIN_US;
      }
      reinitializeAhead();
      passes(LOOK_EVERY_US);
      missing = missing();
    }
    if (!isChanged()) {
      throw new LivenessFailure("a healthy cluster does not commit a configuration change");
    }
    passes(LOOK_EVERY_US);
    world.referee.compare();
    world.hosts().stream()
        .filter(it -> it.agent.leads())
        .findFirst()
        .ifPresent(leader ->
            world.cascades.awaited(leader, it -> isSynchronous(leader, it), world.referee::check));
  }

  /**
   * Patroni can begin a timeline whose number another leader has used. That member is then ahead of
   * the leader, and the operator follows the hint of the condition.
   */
  private void reinitializeAhead() {
    for (var host : world.hosts()) {
      if (!world.numbersTimelines() && host.postgres.ahead.isPresent() && !host.postgres.runs()) {
        host.note(() -> "an operator reinitializes it");
        host.postgres.wiped();
      }
    }
  }

  /**
   * Forces a failover after an excessive loss of data, or in asynchronous mode repeats one whose
   * candidate failed before its promotion. That candidate's WAL position is now the reference, and
   * all others may exceed the lag limit.
   */
  private boolean forcesFailover() {
    var keys = world.service.model.keys();
    var begun =
        keys.history().value().orElse(List.of()).stream()
            .mapToInt(it -> it.timeline() + 1)
            .max()
            .orElse(1);
    var wasPromoted =
        keys.status().value().flatMap(StatusKey::timeline).filter(it -> it > begun).isEmpty();
    var able =
        world
            .losses
            .lastResort()
            .or(() ->
                world.hosts().stream()
                    .filter(it ->
                        !wasPromoted
                            && keys.sync().value().isEmpty()
                            && it.agent.answer().running())
                    .findFirst());
    if (keys.leader().isPresent() || able.isEmpty()) {
      return false;
    }
    var order = new FailoverKey(Optional.empty(), able.map(it -> it.id), Optional.empty());
    world.trace.note(able.get().id, () -> "an operator forces a failover");
    var _ =
        world.service.model.write(
            new EtcdWrite(List.of(), List.of(new EtcdChange.PutFailover(order))));
    return true;
  }

  private static boolean isSynchronous(EtcdHost leader, Host standby) {
    return leader.agent instanceof EtcdAgent agent
        && agent
            .view()
            .known()
            .flatMap(ClusterRecord::sync)
            .filter(it -> it.names(standby.id))
            .isPresent();
  }

  private void passes(long us) {
    world.time.runUntil(world.time.nowUs() + us, world.referee::check);
  }

  /**
   * Whether a configuration change commits. The cluster may leave etcd meanwhile, without one of
   * its members.
   */
  private boolean isChanged() {
    for (var spent = 0L; spent < CHANGE_WITHIN_US; spent += LOOK_EVERY_US) {
      var asked =
          world.hosts().reversed().stream()
              .filter(it -> !isLeftBehind(it))
              .findFirst()
              .orElseThrow()
              .agent;
      if (!(asked instanceof EtcdAgent ours)) {
        return true;
      }
      var id = EtcdFaults.configure(ours, Map.of());
      passes(LOOK_EVERY_US);
      if (id.filter(world.referee::isChosen).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private Optional<String> missing() {
    if (world.service.model.keys().mode().isPaused()) {
      return resumed();
    }
    if (world.hosts().stream().anyMatch(it -> !it.agent.isUp() || it.agent.paused())) {
      return Optional.of("an agent is down or hangs");
    }
    var leader = world.hosts().stream().filter(it -> it.agent.leads()).findFirst();
    if (leader.isEmpty()) {
      return Optional.of("no leader");
    }
    if (leader.get().agent instanceof EtcdAgent agent
        && agent.supervisor().node().switchover().isPresent()) {
      return Optional.of("a switchover is in progress");
    }
    var postgres = leader.get().postgres;
    if (postgres.phase != Postgres.Phase.PRIMARY || postgres.stopping) {
      return Optional.of("the leader's PostgreSQL is " + postgres.phase);
    }
    if (leader.get().agent instanceof EtcdAgent agent
        && (!(agent.view() instanceof LeaseView.Mine(_, _, var record))
            || record.timeline() != postgres.timeline()
            || record.systemIdentifier().isEmpty())) {
      return Optional.of("the leader's PostgreSQL does not match the cluster record yet");
    }
    if (leader.get().agent instanceof EtcdAgent && !hasLeft() && !historyMatches(postgres)) {
      return Optional.of("the history does not match the leader's WAL");
    }
    return world.hosts().stream()
        .filter(it -> it != leader.get() && !follows(it, leader.get()) && !isLeftBehind(it))
        .findFirst()
        .map(it -> it.id + " is not following the leader");
  }

  private Optional<String> resumed() {
    for (var host : world.hosts()) {
      if (host.agent instanceof EtcdAgent agent && agent.isUp()) {
        var _ = EtcdFaults.configure(agent, Map.of("pause", false));
        passes(1_000_000);
        break;
      }
    }
    return Optional.of("the cluster is paused");
  }

  /**
   * Whether the history key has all forks of the leader's WAL, even those of a leader that failed
   * before writing them. Divergence is detected by that key.
   */
  private boolean historyMatches(Postgres postgres) {
    var rows = world.service.model.keys().history().value().orElse(List.of());
    return postgres.wal.orElseThrow().history().ancestors().stream()
        .allMatch(it ->
            rows.stream()
                .anyMatch(
                    row -> row.timeline() == it.timeline() && row.fork().equals(it.forkLsn())));
  }

  private boolean hasLeft() {
    return world.service.model.keys().leader().filter(LeaderKey::isLeftMarker).isPresent();
  }

  /** Whether the cluster left etcd while this member was absent. It then needs an operator. */
  private boolean isLeftBehind(EtcdHost host) {
    var keys = world.service.model.keys();
    return hasLeft()
        && keys.leaving().value().filter(it -> it.members().containsKey(host.id)).isEmpty();
  }

  /** A member with another cluster's data need not follow. */
  private static boolean follows(EtcdHost host, EtcdHost leader) {
    var its = host.postgres.wal.map(it -> it.systemIdentifier());
    var isForeign =
        its.isPresent() && !its.equals(leader.postgres.wal.map(it -> it.systemIdentifier()));
    return isForeign
        || (host.postgres.phase == Postgres.Phase.STANDBY
            && host.postgres.timeline() == leader.postgres.timeline()
            && host.postgres.replication.isFedBy(leader));
  }
}
