package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.model.OrderedCopy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The status key, which the leader writes with each renewal of its lease.
 *
 * @param end the end of the leader's WAL
 * @param slots the position from which each slot retains WAL, by name
 * @param retained the slots that are kept for absent members
 * @param lease how long the primary may run after this write, in whole seconds. Zero if the leader
 *     has stopped PostgreSQL and stepped down; absent if Patroni wrote the key
 * @param timeline the highest timeline that a Matriarch leader was elected for, which it may have
 *     started just before a crash; absent if Patroni wrote the key
 * @param unbound the member whose primary may be running without a lease because of a pause
 * @param reason why the leader stepped down, for its successor's history entry
 * @param site the leader's, which candidates prefer
 */
@RecordBuilder
public record StatusKey(
    Lsn end,
    Map<String, Lsn> slots,
    Set<String> retained,
    Optional<Duration> lease,
    Optional<Integer> timeline,
    Optional<NodeId> unbound,
    Optional<String> reason,
    Optional<String> site)
    implements StatusKeyBuilder.With {
  /** The status before any leader has written one. */
  public static final StatusKey NOTHING =
      new StatusKey(Lsn.ZERO, Map.of(), Set.of(), Optional.empty(), Optional.empty());

  public StatusKey with(Map<String, Lsn> newSlots) {
    return withSlots(newSlots);
  }

  /** Patroni's standbys would keep a retained slot that has no position, and never advance it. */
  public StatusKey withoutDroppedSlots() {
    var kept = retained.stream().filter(slots::containsKey).collect(Collectors.toSet());
    return withRetained(kept);
  }

  /** The status of a leader whose primary stops when its lease expires. */
  public StatusKey(
      Lsn end,
      Map<String, Lsn> slots,
      Set<String> retained,
      Optional<Duration> lease,
      Optional<Integer> timeline) {
    this(
        end,
        slots,
        retained,
        lease,
        timeline,
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** The status as Patroni writes it. */
  public StatusKey(Lsn end, Map<String, Lsn> slots, Set<String> retained) {
    this(end, slots, retained, Optional.empty(), Optional.empty());
  }

  public StatusKey {
    slots = OrderedCopy.map(slots);
    retained = OrderedCopy.set(retained);
  }
}
