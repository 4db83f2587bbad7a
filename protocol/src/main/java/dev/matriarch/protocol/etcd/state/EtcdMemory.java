package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.etcd.key.EtcdKeys;
import dev.matriarch.protocol.etcd.key.FailoverKey;
import dev.matriarch.protocol.etcd.key.LeaderKey;
import dev.matriarch.protocol.etcd.key.StatusKey;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.status.MemberStatus;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The last keys that were read, and what this agent has concluded from all reads since it started.
 *
 * @param readAt when the keys arrived
 * @param leaderSeenAt when a leader was last seen active, or else the time of the first read
 * @param raceBeganAt the first read without a leader key, or a later one that changed the request
 *     in the failover key
 * @param firstRaceAt when the first race since a leader last served was opened, once a member has
 *     won it. An operator's request or a pause begins the count again
 * @param released whether the last leader stopped PostgreSQL and released its key
 * @param lastLeader the last leader key that was seen
 * @param timeline the highest timeline that any member was on or was elected for
 * @param knownMembers the current members, the leader and, while there is none, those whose keys
 *     have expired since the last one
 * @param failoverTimings the timings of the failovers that this member won, by timeline; etcd has
 *     no key for them
 * @param full whether etcd has rejected a request for lack of space, and this member has not
 *     written since
 */
@RecordBuilder
public record EtcdMemory(
    EtcdKeys keys,
    Duration readAt,
    Duration leaderSeenAt,
    Duration raceBeganAt,
    Optional<Duration> firstRaceAt,
    boolean released,
    Optional<LeaderKey> lastLeader,
    int timeline,
    Map<NodeId, MemberStatus> knownMembers,
    Map<Integer, FailoverSummary> failoverTimings,
    boolean full)
    implements EtcdMemoryBuilder.With {
  public EtcdMemory {
    knownMembers = OrderedCopy.map(knownMembers);
    failoverTimings = OrderedCopy.map(failoverTimings);
  }

  /**
   * The memory after the first read. A leader may have lost its key a moment ago, so it counts as
   * seen now.
   */
  public static EtcdMemory first(EtcdKeys keys, Duration now) {
    return new EtcdMemory(
        keys,
        now,
        now,
        now,
        Optional.empty(),
        isReleasedByMatriarch(keys, Optional.empty()),
        keys.leader(),
        timeline(keys),
        statuses(keys),
        Map.of(),
        false);
  }

  /** The memory after another read. For {@code ttl}, see {@link #leaseExpiry}. */
  public EtcdMemory afterRead(EtcdKeys newer, Duration now, Duration ttl) {
    var leaderSeen =
        newer.status().modified() != keys.status().modified()
            || hasNewLeader(newer)
            || (keys.mode().isPaused()
                && !newer.mode().isPaused()); // let a running primary reacquire the key
    var known = new HashMap<>(knownMembers);
    if (newer.leader().isPresent()) {
      // After a restart of its agent, the leader's member key can expire before the leader key.
      var leader = newer.leader().get();
      var continues = lastLeader.filter(it -> it.created() == leader.created()).isPresent();
      known.keySet().removeIf(it -> !continues || !it.value().equals(leader.name()));
    }
    known.putAll(statuses(newer));
    var isSameRace = keys.leader().isEmpty() && newer.failover().equals(keys.failover());
    return new EtcdMemory(
        newer,
        now,
        leaderSeen ? now : leaderSeenAt,
        isSameRace ? raceBeganAt : now,
        firstRaceAfter(newer, now, ttl),
        isReleasedByMatriarch(newer, lastLeader) || isReleasedByPatroni(newer, leaderSeen),
        newer.leader().or(() -> lastLeader),
        Math.max(timeline, timeline(newer)),
        known,
        failoverTimings,
        full);
  }

  private boolean hasNewLeader(EtcdKeys newer) {
    return newer.leader().map(LeaderKey::created).stream()
        .anyMatch(it -> lastLeader.filter(old -> old.created() == it).isEmpty());
  }

  private Optional<Duration> firstRaceAfter(EtcdKeys newer, Duration now, Duration ttl) {
    var serves =
        newer
            .leader()
            .map(it -> newer.members().get(new NodeId(it.name())))
            .filter(it -> it.status().role().leads() && it.status().ready())
            .isPresent();
    // A leader that steps down names its successor in the same transaction as its last status.
    var request = newer.failover();
    var isRequested =
        request.modified() != keys.failover().modified()
            && request.modified() != newer.status().modified()
            && request.value().filter(it -> !it.equals(FailoverKey.NONE)).isPresent();
    if (serves || isRequested || newer.mode().isPaused()) {
      return Optional.empty();
    }
    return hasNewLeader(newer)
        ? Optional.of(Collections.min(List.of(deferringSince(ttl), now)))
        : firstRaceAt;
  }

  /**
   * From when a deferral to another member is counted. A member that takes the key and loses it
   * without having served does not move that time.
   */
  public Duration deferringSince(Duration ttl) {
    var free = released ? leaderSeenAt : leaseExpiry(ttl);
    return firstRaceAt.orElse(Collections.max(List.of(free, raceBeganAt)));
  }

  public EtcdMemory with(int ofTimeline, FailoverSummary summary) {
    var all = new HashMap<>(failoverTimings);
    all.put(ofTimeline, summary);
    return withFailoverTimings(all);
  }

  /** A leader was seen through its failsafe request. */
  public EtcdMemory leaderSeen(Duration now) {
    return with().leaderSeenAt(now).firstRaceAt(Optional.empty()).released(false).build();
  }

  /** Why the last leader stepped down. Patroni gives no reason. */
  public Optional<String> releaseReason() {
    return released ? keys.status().value().flatMap(StatusKey::reason) : Optional.empty();
  }

  public EtcdMemory filled() {
    return withFull(true);
  }

  /**
   * Records that etcd has accepted a write. If it was full, a leader may have renewed its lease
   * until now without changing any key.
   */
  public EtcdMemory writable(Duration now) {
    return full ? with().leaderSeenAt(now).full(false).build() : this;
  }

  /**
   * When the lease of every leader seen so far has certainly expired.
   *
   * @param ttl assumed for a leader that does not report its lease, as Patroni does not
   */
  public Duration leaseExpiry(Duration ttl) {
    return leaderSeenAt.plus(keys.status().value().flatMap(StatusKey::lease).orElse(ttl));
  }

  /**
   * A Matriarch leader reports a lease of zero when it steps down. That is stale if a newer leader
   * key was seen: Patroni acquires the key without writing the status.
   */
  private static boolean isReleasedByMatriarch(EtcdKeys keys, Optional<LeaderKey> lastLeader) {
    return keys.leader().isEmpty()
        && keys.status().value().flatMap(StatusKey::lease).filter(Duration::isZero).isPresent()
        && lastLeader.filter(it -> it.created() > keys.status().modified()).isEmpty();
  }

  private boolean isReleasedByPatroni(EtcdKeys newer, boolean leaderSeen) {
    return newer.leader().isEmpty()
        && newer.status().value().flatMap(StatusKey::lease).isEmpty()
        && (keys.leader().isEmpty() ? released && !leaderSeen : leaderKeptMemberKey(newer));
  }

  /**
   * Tells a release by Patroni from an expiry. An expired lease deletes the leader key and the
   * member key at the same revision, while a release keeps the member key. If any member's lease
   * has changed, that member may have acquired and lost the key between the two reads.
   */
  private boolean leaderKeptMemberKey(EtcdKeys newer) {
    var leader = keys.leader().filter(it -> it.lease() != 0);
    return leader.filter(it -> leases(newer).containsValue(it.lease())).isPresent()
        && leases(newer).entrySet().containsAll(leases(keys).entrySet());
  }

  private static Map<NodeId, Long> leases(EtcdKeys keys) {
    var all = new HashMap<NodeId, Long>();
    keys.members().forEach((node, key) -> all.put(node, key.lease()));
    return all;
  }

  private static int timeline(EtcdKeys keys) {
    var ofMembers =
        keys.members().values().stream()
            .flatMap(it -> it.status().timeline().stream())
            .mapToInt(it -> it)
            .max()
            .orElse(0);
    var ofHistory =
        keys.history().value().stream()
            .flatMap(it -> it.stream())
            .mapToInt(it -> it.timeline() + 1)
            .max()
            .orElse(0);
    var elected = keys.status().value().flatMap(StatusKey::timeline).orElse(0);
    return Math.max(Math.max(ofMembers, ofHistory), elected);
  }

  private static Map<NodeId, MemberStatus> statuses(EtcdKeys keys) {
    var all = new HashMap<NodeId, MemberStatus>();
    keys.members().forEach((node, key) -> all.put(node, key.status()));
    return all;
  }
}
