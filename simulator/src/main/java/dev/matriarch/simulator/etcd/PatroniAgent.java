package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.state.Continuity;
import dev.matriarch.protocol.etcd.state.PeerAnswer;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.sync.StandbyNames;
import dev.matriarch.protocol.timeline.RestoreLimit;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mark.EtcdMark;
import dev.matriarch.simulator.world.Postgres;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A member that behaves like Patroni: a loop that reads, renews and races. It has no guardian,
 * waits for no lease, and takes the timeline that PostgreSQL would take.
 */
final class PatroniAgent extends EtcdMember {
  private static final long LOOP_US = 500_000;

  /**
   * A leader that cannot renew its lease stops PostgreSQL after this time, well before it expires.
   */
  private static final long RETRY_US = 1_200_000;

  private Optional<Long> lease = Optional.empty();
  private long renewedUs;

  /** When this member last accepted a failsafe request. */
  private long heardUs = Long.MIN_VALUE / 2;

  private boolean cloning;
  private boolean paused;

  PatroniAgent(EtcdHost host) {
    super(host);
  }

  @Override
  public void start() {
    begins();
    lease = Optional.empty();
    cloning = false;
    loop();
  }

  @Override
  void watchFired() {}

  @Override
  PeerAnswer answer() {
    var postgres = host.postgres;
    return new PeerAnswer(
        postgres.phase == Postgres.Phase.PRIMARY || postgres.phase == Postgres.Phase.PROMOTING,
        postgres.phase == Postgres.Phase.STANDBY && !host.cutOff,
        position(),
        Tags.NONE,
        false,
        postgres.wal.map(Wal::systemIdentifier),
        Continuity.UNKNOWN);
  }

  @Override
  boolean isRival() {
    return true;
  }

  @Override
  boolean agrees() {
    var agrees = host.postgres.primaryOn().isEmpty();
    heardUs = agrees ? world.time.nowUs() : heardUs;
    return agrees;
  }

  @Override
  boolean knowsPause() {
    return paused;
  }

  @Override
  boolean leads() {
    return isUp() && host.postgres.phase == Postgres.Phase.PRIMARY;
  }

  private Optional<Position> position() {
    return host.postgres.wal.filter(_ -> host.postgres.runs()).map(Wal::position);
  }

  private void loop() {
    var sentUs = world.time.nowUs();
    world.service.read(
        host,
        this,
        keys -> {
          keys.ifPresentOrElse(it -> act(it, sentUs), this::onEtcdFailure);
          later(LOOP_US, this::loop);
        });
  }

  private void onEtcdFailure() {
    if (host.postgres.primaryOn().isPresent() && world.time.nowUs() - renewedUs > RETRY_US) {
      host.postgres.stop(false);
    }
  }

  private void act(EtcdKeys keys, long sentUs) {
    paused = keys.mode().isPaused();
    if (host.postgres.phase == Postgres.Phase.STOPPED) {
      host.postgres.startStandby();
    }
    var leader = keys.leader().map(LeaderKey::name);
    if (lease.isEmpty()) {
      world.service.grant(
          host,
          this,
          world.setup.timing().ttl(),
          it -> lease = it.flatMap(answer -> answer).map(found -> found.id()));
    } else {
      announce(lease.get());
    }
    if (leader.equals(Optional.of(host.id.value()))) {
      renew(keys, sentUs);
    } else if (leader.isPresent()) {
      follow(new NodeId(leader.get()));
    } else {
      race(keys);
    }
  }

  private void announce(long under) {
    var key = new MemberKey(PatroniStatus.of(host), false, under);
    world.service.call(
        host,
        this,
        isDeposed -> isDeposed ? Optional.empty() : Optional.of(world.service.model.announce(key)),
        isThere -> lease = isThere.equals(Optional.of(false)) ? Optional.empty() : lease);
  }

  private void renew(EtcdKeys keys, long sentUs) {
    var key = keys.leader().orElseThrow();
    var end = host.postgres.wal.map(Wal::position).map(Position::lsn).orElse(Lsn.ZERO);
    var status = new StatusKey(end, Map.of(), Set.of(), Optional.empty(), Optional.empty());
    if (!lease.equals(Optional.of(key.lease()))) {
      return; // the key is from before a restart, and will expire
    }
    world.service.call(
        host,
        this,
        isDeposed -> isDeposed ? Optional.empty() : renewed(key, status),
        isRenewed -> {
          if (isRenewed.equals(Optional.of(true))) {
            renewedUs = sentUs;
            if (host.postgres.phase == Postgres.Phase.STANDBY) {
              host.postgres.promote(host.postgres.timeline() + 1, StandbyNames.NONE);
            }
          } else {
            onEtcdFailure();
          }
        });
    if (keys.initialize().modified() == 0 && host.postgres.phase == Postgres.Phase.PRIMARY) {
      var identifier = host.postgres.wal.orElseThrow().systemIdentifier();
      world.service.write(
          host,
          this,
          new EtcdWrite(
              List.of(new EtcdWrite.Condition.Unmodified(EtcdKey.INITIALIZE, 0)),
              List.of(new EtcdChange.Initialize(identifier))),
          _ -> {});
    }
    if (keys.failover().value().isPresent()) {
      world.service.write(host, this, deleted(keys), _ -> {});
    }
  }

  private Optional<Boolean> renewed(LeaderKey key, StatusKey status) {
    var isAlive = world.service.model.keepAlive(key.lease(), world.service.now()).isPresent();
    var wrote =
        world.service.model.write(
            new EtcdWrite(
                List.of(
                    new EtcdWrite.Condition.LedBy(key.name()),
                    new EtcdWrite.Condition.LedUnder(key.lease())),
                List.of(new EtcdChange.PutStatus(status))));
    return Optional.of(isAlive && wrote instanceof EtcdWrite.Outcome.Done);
  }

  private static EtcdWrite deleted(EtcdKeys keys) {
    return new EtcdWrite(
        List.of(new EtcdWrite.Condition.Unmodified(EtcdKey.FAILOVER, keys.failover().modified())),
        List.of(new EtcdChange.Delete(EtcdKey.FAILOVER)));
  }

  private void follow(NodeId leader) {
    var postgres = host.postgres;
    if (postgres.primaryOn().isPresent()) {
      postgres.stop(false);
      return;
    }
    var from = world.host(leader);
    if (cloning || from.postgres.phase != Postgres.Phase.PRIMARY || !host.reaches(from)) {
      return;
    }
    var theirs = from.postgres.wal.orElseThrow();
    if (postgres.wal.filter(it -> it.isPrefixOf(theirs)).isPresent()) {
      if (!postgres.replication.follows(from)) {
        postgres.replication.follow(from, host.id.value(), RestoreLimit.NONE);
      }
      return;
    }
    cloning = true;
    postgres.wiped();
    later(
        world.dice.between(50_000, 600_000),
        () -> {
          cloning = false;
          if (from.postgres.phase == Postgres.Phase.PRIMARY && host.reaches(from)) {
            postgres.has(from.postgres.wal.orElseThrow());
          }
        });
  }

  private void race(EtcdKeys keys) {
    var postgres = host.postgres;
    if (lease.isEmpty()
        || host.abstains
        || !postgres.runs()
        || keys.mode().isPaused()
        || isOfAnotherCluster(keys)
        || world.time.nowUs() - heardUs < ttl(keys).toNanos() / 1000
        || !isNamed(keys, host)
        || !isFirst(keys)) {
      return;
    }
    world.service.write(
        host,
        this,
        new EtcdWrite(
            List.of(new EtcdWrite.Condition.Unmodified(EtcdKey.LEADER, 0)),
            List.of(new EtcdChange.PutLeader(host.id.value(), lease.get()))),
        outcome -> {
          if (outcome instanceof EtcdWrite.Outcome.Done) {
            world.marks.reached(EtcdMark.LED_BY_PATRONI);
          }
        });
  }

  private Duration ttl(EtcdKeys keys) {
    return keys.config()
        .value()
        .flatMap(EtcdWorld::ttl)
        .orElseGet(() -> world.setup.timing().ttl());
  }

  private boolean isOfAnotherCluster(EtcdKeys keys) {
    var ours = keys.initialize().value();
    return ours.isPresent() && !ours.equals(host.postgres.wal.map(Wal::systemIdentifier));
  }

  /** Whether the failsafe key lists {@code node}, or is empty. */
  private static boolean isNamed(EtcdKeys keys, EtcdHost node) {
    return keys.failsafe()
        .value()
        .filter(it -> !it.isEmpty() && !it.containsKey(node.id))
        .isEmpty();
  }

  /**
   * Whether no reachable member takes precedence, as a primary, a requested candidate or by its
   * LSN.
   */
  private boolean isFirst(EtcdKeys keys) {
    var wanted = keys.failover().value().flatMap(FailoverKey::member);
    var mine = position().map(Position::lsn).orElse(Lsn.ZERO);
    for (var other : world.hosts()) {
      if (other == host || !host.reaches(other) || !other.agent.isUp() || other.agent.paused()) {
        continue;
      }
      if (!other.agent.isRival()) {
        continue;
      }
      var its = other.agent.answer();
      var isAhead = its.position().filter(it -> it.lsn().compareTo(mine) > 0).isPresent();
      var isWanted = wanted.equals(Optional.of(other.id));
      if (its.primary()
          || (its.running()
              && isNamed(keys, other)
              && (isWanted || (isAhead && !wanted.equals(Optional.of(host.id)))))) {
        return false;
      }
    }
    return true;
  }
}
