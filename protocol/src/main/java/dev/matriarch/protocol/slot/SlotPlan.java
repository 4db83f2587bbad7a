package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.postgres.ReplicationSlot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What to do about the physical slots through which members stream from this node.
 *
 * <p>Only slots that were a member's, or that the settings named, are ever dropped, and none that
 * is in use, temporary or logical. Anybody else's slot is left alone.
 *
 * @param create missing ones
 * @param recreate useless ones, to be dropped and created again
 * @param drop those whose member has been gone for longer than the time to live
 * @param problems wanted ones that cannot be had, each with what to do, for the log
 * @param lastWanted when each member's slot was wanted last; input of the next plan. The names are
 *     those of the members, and of former ones as long as their slots are there
 */
public record SlotPlan(
    SortedSet<String> create,
    SortedSet<String> recreate,
    SortedSet<String> drop,
    List<String> problems,
    SortedMap<String, Duration> lastWanted) {

  /** What is known of another member. */
  public enum Member {
    WITH_POSTGRES,
    WITNESS,
    /** It may have PostgreSQL, and need the WAL of this moment. */
    UNHEARD,
    /** No member, but somebody for whom the settings of the cluster name a slot. */
    OUTSIDER
  }

  /** What the node is to the others. */
  public enum Place {
    PRIMARY,
    STANDBY,
    /** A standby that is about to be the primary: the others stream from it already. */
    SUCCESSOR,
    /** A standby that is being elected or promoted: its promotion makes the slots, no plan does. */
    PROMOTED_NOW
  }

  /**
   * What the plan depends on.
   *
   * @param others the other members, by the names of their slots
   * @param useSlots members are to stream through slots
   * @param timeToLive how long a slot outlives its member
   * @param lastWanted from the plan before; what is neither in there nor a member's is somebody
   *     else's
   * @param now on the same monotonic clock as the times in {@code lastWanted}
   */
  public record View(
      SortedMap<String, Member> others,
      Place place,
      boolean useSlots,
      Duration timeToLive,
      List<ReplicationSlot> existing,
      Map<String, Duration> lastWanted,
      Duration now) {}

  /** Those through which the others stream if this node is the primary. */
  public static SortedSet<String> ofPrimary(SortedMap<String, Member> others, boolean useSlots) {
    return others.entrySet().stream()
        .filter(it ->
            switch (it.getValue()) {
              case WITH_POSTGRES, UNHEARD -> useSlots;
              case WITNESS -> false;
              case OUTSIDER -> true;
            })
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** On a standby nobody streams by a member's slot, and an idle one would hold WAL for ever. */
  public static SlotPlan of(View view) {
    if (view.place() == Place.PROMOTED_NOW) {
      return new SlotPlan(
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          List.of(),
          new TreeMap<>(view.lastWanted()));
    }
    var wanted =
        view.place() != Place.STANDBY
            ? ofPrimary(view.others(), view.useSlots())
            : new TreeSet<String>();
    var plan =
        new SlotPlan(
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeSet<>(),
            new ArrayList<>(),
            lastWanted(view, wanted));
    var existing =
        view.existing().stream()
            .collect(Collectors.toMap(ReplicationSlot::name, Function.identity()));
    for (var name : wanted) {
      var slot = existing.get(name);
      if (slot == null) {
        plan.create.add(name);
      } else {
        plan.keep(slot);
      }
    }
    for (var slot : view.existing()) {
      if (!wanted.contains(slot.name())) {
        plan.expire(slot, view);
      }
    }
    plan.lastWanted
        .keySet()
        .removeIf(name -> !view.others().containsKey(name) && !existing.containsKey(name));
    return plan;
  }

  /**
   * A member's slot that this node never wanted has expired. So has a witness's, also one that was
   * made before the witness was heard: it would never be used, and hold WAL for ever.
   */
  private static SortedMap<String, Duration> lastWanted(View view, SortedSet<String> wanted) {
    var times = new TreeMap<>(view.lastWanted());
    var expired = view.now().minus(view.timeToLive());
    view.others()
        .forEach((name, member) -> {
          if (wanted.contains(name)) {
            times.put(name, view.now());
          } else if (member == Member.WITNESS) {
            times.put(name, expired);
          } else {
            times.putIfAbsent(name, expired);
          }
        });
    return times;
  }

  public boolean isEmpty() {
    return create.isEmpty() && recreate.isEmpty() && drop.isEmpty();
  }

  private void keep(ReplicationSlot slot) {
    if (!slot.physical() || slot.temporary()) {
      problems.add(
          "the replication slot %s is needed, but a %s slot has that name. Drop or rename it."
              .formatted(slot.name(), slot.physical() ? "temporary" : "logical"));
    } else if (!slot.active() && (slot.lost() || slot.restartLsn().isEmpty())) {
      recreate.add(slot.name());
    }
  }

  private void expire(ReplicationSlot slot, View view) {
    var last = lastWanted.get(slot.name());
    if (last == null) {
      return;
    }
    var droppable = slot.physical() && !slot.temporary() && !slot.active();
    var timeToLive = view.place() == Place.STANDBY ? Duration.ZERO : view.timeToLive();
    if (droppable && view.now().minus(last).compareTo(timeToLive) >= 0) {
      drop.add(slot.name());
    }
  }
}
