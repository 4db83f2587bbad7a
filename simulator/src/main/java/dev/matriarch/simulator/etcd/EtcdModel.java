package dev.matriarch.simulator.etcd;

import dev.matriarch.protocol.etcd.key.Entry;
import dev.matriarch.protocol.etcd.key.EtcdChange;
import dev.matriarch.protocol.etcd.key.EtcdKey;
import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.EtcdWrite;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Condition;
import dev.matriarch.protocol.etcd.key.EtcdWrite.Outcome;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.HistoryRow;
import dev.matriarch.protocol.etcd.key.KeyLease;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.LeavingKey;
import dev.matriarch.protocol.etcd.key.MemberKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.etcd.key.SyncKey;
import dev.matriarch.protocol.model.NodeId;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The committed state of etcd, without a network: one cluster's keys, their revisions and their
 * leases. {@code now} is etcd's own clock.
 */
public final class EtcdModel {
  private record Lease(Duration ttl, Duration end) {}

  private final Map<Long, Lease> leases = new TreeMap<>();
  private final Map<EtcdKey, Long> modified = new EnumMap<>(EtcdKey.class);
  private final Map<NodeId, MemberKey> members = new HashMap<>();
  private Optional<String> initialize = Optional.empty();
  private Optional<LeaderKey> leader = Optional.empty();
  private Optional<Map<String, Object>> config = Optional.empty();
  private Optional<FailoverKey> failover = Optional.empty();
  private Optional<SyncKey> sync = Optional.empty();
  private Optional<List<HistoryRow>> history = Optional.empty();
  private Optional<StatusKey> status = Optional.empty();
  private Optional<Map<NodeId, String>> failsafe = Optional.empty();
  private Optional<LeavingKey> leaving = Optional.empty();
  private long revision = 1;
  private long epoch = 1;
  private long lastLease;
  private EtcdKeys newest = EtcdKeys.none(0, 0);

  public EtcdKeys keys() {
    if (newest.revision() != revision || newest.raftTerm() != epoch) {
      newest = read();
    }
    return newest;
  }

  private EtcdKeys read() {
    return new EtcdKeys(
        revision,
        epoch,
        entry(initialize, EtcdKey.INITIALIZE),
        leader,
        members,
        entry(config, EtcdKey.CONFIG),
        entry(failover, EtcdKey.FAILOVER),
        entry(sync, EtcdKey.SYNC),
        entry(history, EtcdKey.HISTORY),
        entry(status, EtcdKey.STATUS),
        entry(failsafe, EtcdKey.FAILSAFE),
        entry(leaving, EtcdKey.MATRIARCH));
  }

  private <T> Entry<T> entry(Optional<T> value, EtcdKey key) {
    return new Entry<>(value, modified(key));
  }

  private long modified(EtcdKey key) {
    return modified.getOrDefault(key, 0L);
  }

  public long revision() {
    return revision;
  }

  public KeyLease grant(Duration ttl, Duration now) {
    leases.put(++lastLease, new Lease(ttl, now.plus(ttl)));
    return new KeyLease(lastLease, ttl, epoch);
  }

  /** Renews a lease. Empty if it does not exist. */
  public Optional<KeyLease> keepAlive(long lease, Duration now) {
    return Optional.ofNullable(
            leases.computeIfPresent(lease, (_, it) -> new Lease(it.ttl(), now.plus(it.ttl()))))
        .map(it -> new KeyLease(lease, it.ttl(), epoch));
  }

  /** When each lease expires, according to etcd's leader. */
  public Map<Long, Duration> ends() {
    var ends = new TreeMap<Long, Duration>();
    leases.forEach((id, lease) -> ends.put(id, lease.end()));
    return ends;
  }

  /** Deletes a lease and all its keys at one revision. */
  public void revoke(long lease) {
    leases.remove(lease);
    var leads = leader.filter(it -> it.lease() == lease).isPresent();
    if (members.values().removeIf(it -> it.lease() == lease) || leads) {
      revision++;
    }
    if (leads) {
      delete(EtcdKey.LEADER);
    }
  }

  /** Revokes the leases that have expired by {@code now}. */
  public void expire(Duration now) {
    ends()
        .forEach((lease, end) -> {
          if (end.compareTo(now) <= 0) {
            revoke(lease);
          }
        });
  }

  /** A new etcd leader restarts the TTL of every lease. */
  public void elected(Duration now) {
    epoch++;
    leases.replaceAll((_, it) -> new Lease(it.ttl(), now.plus(it.ttl())));
  }

  public Outcome write(EtcdWrite write) {
    if (!write.conditions().stream().allMatch(this::holds)
        || !write.changes().stream().allMatch(this::hasItsLease)) {
      return new Outcome.Refused();
    }
    revision++;
    write.changes().forEach(this::apply);
    return new Outcome.Done(revision, epoch);
  }

  /** Writes a Patroni member's key. Returns false if its lease has expired. */
  public boolean announce(MemberKey key) {
    if (!leases.containsKey(key.lease())) {
      return false;
    }
    revision++;
    members.put(key.status().node(), key);
    return true;
  }

  private boolean holds(Condition condition) {
    return switch (condition) {
      case Condition.Unmodified(var key, var when) -> modified(key) == when;
      case Condition.LedBy(var name) -> leader.filter(it -> it.name().equals(name)).isPresent();
      case Condition.LedUnder(var lease) -> leader.filter(it -> it.lease() == lease).isPresent();
      case Condition.LedSince(var when) -> leader.filter(it -> it.created() == when).isPresent();
    };
  }

  private boolean hasItsLease(EtcdChange change) {
    return switch (change) {
      case EtcdChange.PutLeader(_, var lease) -> lease == 0 || leases.containsKey(lease);
      case EtcdChange.Announce(_, var lease) -> leases.containsKey(lease);
      default -> true;
    };
  }

  private void apply(EtcdChange change) {
    switch (change) {
      case EtcdChange.PutLeader(var name, var lease) -> {
        var since = leader.map(LeaderKey::created).orElse(revision);
        leader = Optional.of(new LeaderKey(name, lease, since));
        changed(EtcdKey.LEADER);
      }
      case EtcdChange.Announce(var member, var lease) ->
          members.put(member.node(), new MemberKey(member, true, lease));
      case EtcdChange.Withdraw(var member) -> members.remove(member);
      case EtcdChange.Initialize(var identifier) -> {
        initialize = Optional.of(identifier);
        changed(EtcdKey.INITIALIZE);
      }
      case EtcdChange.Configure(var its) -> {
        config = Optional.of(its);
        changed(EtcdKey.CONFIG);
      }
      case EtcdChange.PutStatus(var its) -> {
        status = Optional.of(its);
        changed(EtcdKey.STATUS);
      }
      case EtcdChange.PutSync(var its) -> {
        sync = Optional.of(its);
        changed(EtcdKey.SYNC);
      }
      case EtcdChange.PutHistory(var its) -> {
        history = Optional.of(its);
        changed(EtcdKey.HISTORY);
      }
      case EtcdChange.PutFailover(var its) -> {
        failover = Optional.of(its);
        changed(EtcdKey.FAILOVER);
      }
      case EtcdChange.PutFailsafe(var its) -> {
        failsafe = Optional.of(its);
        changed(EtcdKey.FAILSAFE);
      }
      case EtcdChange.Leave(var its) -> {
        leaving = Optional.of(its);
        changed(EtcdKey.MATRIARCH);
      }
      case EtcdChange.Delete(var key) -> delete(key);
    }
  }

  private void changed(EtcdKey key) {
    modified.put(key, revision);
  }

  private void delete(EtcdKey key) {
    modified.remove(key);
    switch (key) {
      case INITIALIZE -> initialize = Optional.empty();
      case LEADER -> leader = Optional.empty();
      case STATUS -> status = Optional.empty();
      case HISTORY -> history = Optional.empty();
      case SYNC -> sync = Optional.empty();
      case FAILOVER -> failover = Optional.empty();
      case FAILSAFE -> failsafe = Optional.empty();
      case CONFIG -> config = Optional.empty();
      case MATRIARCH -> leaving = Optional.empty();
    }
  }
}
