package dev.matriarch.protocol.store.key;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the leader renews with its lease.
 *
 * @param end of its WAL
 * @param slots the position from which each slot keeps WAL, by the slot's name
 * @param retained slots of members that are away and come back
 * @param lease for how long at most the leader may go on from this writing, whole seconds; zero: it
 *     has given up, and its PostgreSQL had stopped before. Absent: a Patroni leader does not tell
 * @param timeline the highest that an agent of ours was elected for: it may have begun it and died
 *     before anybody heard. Absent: as above
 * @param unbound whose PostgreSQL may run as primary without any lease, since a pause; absent:
 *     nobody's
 */
public record StatusKey(
    Lsn end,
    Map<String, Lsn> slots,
    Set<String> retained,
    Optional<Duration> lease,
    Optional<Integer> timeline,
    Optional<NodeId> unbound) {
  /** What a leader says that knows of nothing yet. */
  public static final StatusKey NOTHING =
      new StatusKey(Lsn.ZERO, Map.of(), Set.of(), Optional.empty(), Optional.empty());

  public StatusKey with(Map<String, Lsn> newSlots) {
    return new StatusKey(end, newSlots, retained, lease, timeline, unbound);
  }

  /** Patroni's standbys would keep a retained slot that has no position, and never advance it. */
  public StatusKey withoutDroppedSlots() {
    var kept = retained.stream().filter(slots::containsKey).collect(Collectors.toSet());
    return new StatusKey(end, slots, kept, lease, timeline, unbound);
  }

  /** Of a leader whose PostgreSQL ends with its lease. */
  public StatusKey(
      Lsn end,
      Map<String, Lsn> slots,
      Set<String> retained,
      Optional<Duration> lease,
      Optional<Integer> timeline) {
    this(end, slots, retained, lease, timeline, Optional.empty());
  }

  /** As a Patroni leader says it. */
  public StatusKey(Lsn end, Map<String, Lsn> slots, Set<String> retained) {
    this(end, slots, retained, Optional.empty(), Optional.empty());
  }

  public StatusKey {
    slots = OrderedCopy.map(slots);
    retained = OrderedCopy.set(retained);
  }
}
