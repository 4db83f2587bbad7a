package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Which of the primary's logical slots have a consumer. PostgreSQL does not record when a slot last
 * advanced, so every member watches the primary's slots, and the result outlasts any one agent.
 *
 * @param slots by name, without those that have the {@code failover} option
 */
public record SlotUse(SortedMap<String, Sighting> slots) {
  public static final SlotUse NONE = new SlotUse(new TreeMap<>());

  /** Long enough for a consumer that runs every night. */
  static final Duration ABANDONED_AFTER = Duration.ofHours(25);

  /** A new slot spans one record of the running transactions, and perhaps a page header. */
  private static final long NEW_SLOT_BYTES = 128;

  /** The default {@code wal_keep_size}: every standby has this WAL, and can take a copy. */
  private static final long RECENT_BYTES = 128L << 20;

  /**
   * A slot as it was last seen.
   *
   * @param usedAt on a monotonic clock; absent if it was never used, or is abandoned
   */
  public record Sighting(Lsn confirmed, Optional<Duration> usedAt) {}

  /**
   * After an observation of the primary.
   *
   * @param complete whether a slot that {@code ofPrimary} lacks does not exist
   * @param end of the primary's WAL
   */
  public SlotUse next(List<ReplicationSlot> ofPrimary, boolean complete, Lsn end, Duration now) {
    var next = new TreeMap<String, Sighting>();
    if (!complete) {
      next.putAll(slots);
    }
    for (var slot : ofPrimary) {
      if (!slot.isPhysical() && !slot.hasFailover() && slot.isUsable()) {
        next.put(slot.name(), sighting(slot, end, now));
      }
    }
    next.replaceAll((_, it) ->
        new Sighting(
            it.confirmed(),
            it.usedAt().filter(at -> now.minus(at).compareTo(ABANDONED_AFTER) < 0)));
    return new SlotUse(next);
  }

  private Sighting sighting(ReplicationSlot slot, Lsn end, Duration now) {
    var confirmed = slot.confirmed().orElseThrow();
    var before = Optional.ofNullable(slots.get(slot.name()));
    var hasAdvanced =
        before
            .map(it -> confirmed.compareTo(it.confirmed()) > 0)
            .orElseGet(() -> hasAdvancedUnseen(slot, end));
    return new Sighting(
        confirmed,
        hasAdvanced || slot.sender().isPresent()
            ? Optional.of(now)
            : before.flatMap(Sighting::usedAt));
  }

  /** A script can create a slot and read it between two observations. */
  private static boolean hasAdvancedUnseen(ReplicationSlot slot, Lsn end) {
    return slot.retainedBytes(slot.confirmed().orElseThrow()) > NEW_SLOT_BYTES
        && slot.retainedBytes(end) <= RECENT_BYTES;
  }

  /** The slots that a consumer has recently advanced or been connected to. */
  public SortedSet<String> used() {
    return slots.entrySet().stream()
        .filter(it -> it.getValue().usedAt().isPresent())
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
