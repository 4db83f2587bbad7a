package dev.matriarch.protocol.store.state;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.FailoverSummary;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.store.key.LeaderKey;
import dev.matriarch.protocol.store.key.StatusKey;
import dev.matriarch.protocol.store.key.StoreKeys;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The keys, and what this life of the agent has learnt of them.
 *
 * @param signAt when a leader gave its last sign, or the keys were read first
 * @param released the last leader has given its key up, after its PostgreSQL had stopped
 * @param led the last leader's key
 * @param timeline the highest that anybody was on, or was elected for
 * @param company members that are there, and those that were while somebody led
 * @param courses of the own fail-overs, by their timelines: the store has no place for them
 * @param full whether the store has rejected a request for lack of space, and this member has not
 *     written since
 */
public record StoreMemory(
    StoreKeys keys,
    Duration signAt,
    boolean released,
    Optional<LeaderKey> led,
    int timeline,
    Map<NodeId, MemberStatus> company,
    Map<Integer, FailoverSummary> courses,
    boolean full) {
  public StoreMemory {
    company = OrderedCopy.map(company);
    courses = OrderedCopy.map(courses);
  }

  /** The first reading. A leader may have been there a moment ago, so it counts as a sign. */
  public static StoreMemory first(StoreKeys keys, Duration now) {
    return new StoreMemory(
        keys,
        now,
        isGivenUp(keys, Optional.empty()),
        keys.leader(),
        timeline(keys),
        statuses(keys),
        Map.of(),
        false);
  }

  /** After another reading. */
  public StoreMemory then(StoreKeys newer, Duration now) {
    var signs =
        newer.status().modified() != keys.status().modified()
            || newer.leader().map(LeaderKey::created).stream()
                .anyMatch(it -> led.filter(old -> old.created() == it).isEmpty())
            || (isPaused(keys) && !isPaused(newer)); // a primary is about to take the key again
    var everybody = new HashMap<>(newer.leader().isPresent() ? Map.of() : company);
    everybody.putAll(statuses(newer));
    return new StoreMemory(
        newer,
        signs ? now : signAt,
        isGivenUp(newer, led) || isReleasedByPatroni(newer, signs),
        newer.leader().or(() -> led),
        Math.max(timeline, timeline(newer)),
        everybody,
        courses,
        full);
  }

  public StoreMemory with(int ofTimeline, FailoverSummary course) {
    var all = new HashMap<>(courses);
    all.put(ofTimeline, course);
    return new StoreMemory(keys, signAt, released, led, timeline, company, all, full);
  }

  /** A leader has given a sign, though not in the store. */
  public StoreMemory heard(Duration now) {
    return new StoreMemory(keys, now, false, led, timeline, company, courses, full);
  }

  public StoreMemory filled() {
    return new StoreMemory(keys, signAt, released, led, timeline, company, courses, true);
  }

  /**
   * The store has accepted a write. If it was full, a leader may have renewed its lease until now
   * without a visible sign.
   */
  public StoreMemory writable(Duration now) {
    return full
        ? new StoreMemory(keys, now, released, led, timeline, company, courses, false)
        : this;
  }

  /**
   * When no leader that has given a sign so far can go on any more.
   *
   * @param ttl of one that does not tell
   */
  public Duration free(Duration ttl) {
    return signAt.plus(keys.status().value().flatMap(StatusKey::lease).orElse(ttl));
  }

  /** A leader of ours says so. A Patroni member may have taken the key since, and say nothing. */
  private static boolean isGivenUp(StoreKeys keys, Optional<LeaderKey> led) {
    return keys.leader().isEmpty()
        && keys.status().value().flatMap(StatusKey::lease).filter(Duration::isZero).isPresent()
        && led.filter(it -> it.created() > keys.status().modified()).isEmpty();
  }

  private boolean isReleasedByPatroni(StoreKeys newer, boolean signs) {
    return newer.leader().isEmpty()
        && newer.status().value().flatMap(StatusKey::lease).isEmpty()
        && (keys.leader().isEmpty() ? released && !signs : hasKeptItsMember(newer));
  }

  /**
   * An expired lease takes the keys of its member along at the same revision; who gives only the
   * leadership up keeps them. If any other member has another lease than before, it may have led
   * and lost it meanwhile.
   */
  private boolean hasKeptItsMember(StoreKeys newer) {
    var leader = keys.leader().filter(it -> it.lease() != 0);
    return leader.filter(it -> leases(newer).containsValue(it.lease())).isPresent()
        && leases(newer).entrySet().containsAll(leases(keys).entrySet());
  }

  private static Map<NodeId, Long> leases(StoreKeys keys) {
    var all = new HashMap<NodeId, Long>();
    keys.members().forEach((node, key) -> all.put(node, key.lease()));
    return all;
  }

  private static boolean isPaused(StoreKeys keys) {
    return ClusterRecord.isPause(keys.config().value().orElse(Map.of()));
  }

  private static int timeline(StoreKeys keys) {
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

  private static Map<NodeId, MemberStatus> statuses(StoreKeys keys) {
    var all = new HashMap<NodeId, MemberStatus>();
    keys.members().forEach((node, key) -> all.put(node, key.status()));
    return all;
  }
}
