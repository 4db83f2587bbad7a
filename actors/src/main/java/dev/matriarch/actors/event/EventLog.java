package dev.matriarch.actors.event;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * This member's events in memory, within the limit of each group. For any thread; it never blocks.
 */
public final class EventLog {
  /** Any client can cause a refusal, and each event costs a write and a run of the command. */
  private static final int REFUSALS_PER_MINUTE = 5;

  @GuardedBy("this")
  private final Map<String, Event> byId = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Map<Event.Group, ArrayDeque<String>> idsByGroup = new EnumMap<>(Event.Group.class);

  private final Consumer<Event> onRecorded;

  @GuardedBy("this")
  private Instant refusalsSince = Instant.EPOCH;

  @GuardedBy("this")
  private int refusals;

  /**
   * @param onRecorded must not block
   */
  public EventLog(Consumer<Event> onRecorded) {
    this.onRecorded = onRecorded;
  }

  /** Adds an event that this member is responsible for announcing, unless it is known. */
  public void record(Event event) {
    if ((event.group() != Event.Group.REFUSALS || admitsRefusal(event.at())) && keep(event)) {
      onRecorded.accept(event);
    }
  }

  /** In the order in which they were added. */
  public synchronized List<Event> all() {
    return List.copyOf(byId.values());
  }

  /** Adds an event without announcing it. Returns whether it is new. */
  synchronized boolean keep(Event event) {
    if (byId.putIfAbsent(event.id(), event) != null) {
      return false;
    }
    var ids = idsByGroup.computeIfAbsent(event.group(), _ -> new ArrayDeque<>());
    ids.add(event.id());
    if (ids.size() > event.group().limit) {
      byId.remove(ids.remove());
    }
    return true;
  }

  /** Puts the events of earlier agents before those of this one. */
  synchronized void restore(List<Event> stored) {
    var newer = all();
    byId.clear();
    idsByGroup.clear();
    stored.forEach(this::keep);
    newer.forEach(this::keep);
  }

  private synchronized boolean admitsRefusal(Instant at) {
    if (Duration.between(refusalsSince, at).abs().toMinutes() >= 1) {
      refusalsSince = at;
      refusals = 0;
    }
    return ++refusals <= REFUSALS_PER_MINUTE;
  }
}
