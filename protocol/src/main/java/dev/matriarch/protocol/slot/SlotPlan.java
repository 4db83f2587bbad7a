package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.slot.SlotNeeds.Need;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What to do about a node's physical slots.
 *
 * <p>Only slots that were a member's, or that the settings named, are ever changed, and none that
 * is active, temporary, logical or ignored.
 *
 * @param steps in the order in which they are to be taken
 * @param problems for the log: slots that cannot be created, or that lose their WAL
 * @param fillingDisk the slots that are dropped to free space, which takes a checkpoint
 * @param lastWanted when each slot was needed last; input of the next plan. It also has the slots
 *     of former members, as long as they exist
 */
public record SlotPlan(
    List<Step> steps,
    List<String> problems,
    List<String> fillingDisk,
    SortedMap<String, Duration> lastWanted) {

  /** WAL is removed by the segment, so smaller steps would only cost connections. */
  private static final int ADVANCE_BITS = 20;

  /** One change of a slot. */
  public sealed interface Step {
    String name();

    /**
     * Creates a missing slot.
     *
     * @param reservesOnPrimary whether it retains WAL before its consumer connects, if the server
     *     is a primary by then. On a standby it always does
     */
    record Create(String name, boolean reservesOnPrimary) implements Step {}

    record Drop(String name) implements Step {}

    /** Terminates the WAL sender, so that the next plan can drop the slot. */
    record Disconnect(String name, int sender) implements Step {}

    /** Applies only while the server still has the role for which it was planned. */
    record Advance(String name, Lsn to, boolean onStandby) implements Step {}
  }

  /**
   * Plans the next steps.
   *
   * @param before {@link #lastWanted} of the previous plan
   * @param now on the same monotonic clock
   */
  public static SlotPlan of(
      SlotView view, SlotExpiry expiry, Map<String, Duration> before, Duration now) {
    var plan =
        new SlotPlan(
            new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new TreeMap<>(before));
    if (view.place() == SlotView.Place.PROMOTED_NOW) {
      return plan;
    }
    var needs = SlotNeeds.of(view);
    var expired = now.minus(view.settings().memberSlotsTtl());
    needs.forEach((name, need) ->
        plan.lastWanted.put(
            name,
            switch (need) {
              case SERVED, AWAITED, SPARE, UNDECIDED -> now;
              case RETIRED -> before.getOrDefault(name, expired);
              case UNUSED -> expired;
            }));
    plan.lastWanted
        .keySet()
        .removeIf(
            name -> view.find(name).map(it -> !it.isPhysical()).orElse(!needs.containsKey(name)));
    // Drops come first: the server may have no room for another slot.
    for (var slot : view.existing()) {
      expiry.stuckSender(slot.name()).ifPresent(it -> plan.disconnect(slot.name(), it));
      var last = plan.lastWanted.get(slot.name());
      var need = needs.getOrDefault(slot.name(), Need.RETIRED);
      if (last != null && plan.release(view, expiry, slot)) {
        needs.remove(slot.name());
        plan.recreate(view, expiry, slot.name(), need);
      } else if (last != null && (need == Need.RETIRED || need == Need.UNUSED)) {
        if (last.compareTo(expired) <= 0 && view.mayDrop(slot)) {
          plan.steps.add(new Step.Drop(slot.name()));
        } else if (!slot.awaited()) {
          plan.advance(view, slot);
        }
      }
    }
    needs.forEach((name, need) -> {
      if (isProvided(expiry, name, need)) {
        plan.provide(view, name, need);
      } else if (need == Need.UNDECIDED) {
        view.find(name).filter(ReplicationSlot::isPhysical).ifPresent(it -> plan.advance(view, it));
      }
    });
    return plan;
  }

  /** Some versions of PostgreSQL reject {@code synchronized_standby_slots} with a missing slot. */
  private static boolean isProvided(SlotExpiry expiry, String name, Need need) {
    return need == Need.AWAITED
        || need == Need.SPARE
        || (need == Need.SERVED && !expiry.isAbandoned(name));
  }

  private void disconnect(String name, int sender) {
    steps.add(new Step.Disconnect(name, sender));
    problems.add(
        "terminating the WAL sender of slot %s: it does not advance, and its WAL is about to fill the disk"
            .formatted(name));
  }

  /** Drops a slot of the agent that retains too much, or for too long; returns whether it did. */
  private boolean release(SlotView view, SlotExpiry expiry, ReplicationSlot slot) {
    var name = slot.name();
    if (!view.isIdle(slot) || view.settings().slots().physical().contains(name)) {
      return false;
    }
    String why;
    if (view.fillsDisk(slot)) {
      why = "its WAL is about to fill the disk";
      fillingDisk.add(name);
    } else if (expiry.isExpired(name)
        && !view.paused()
        && (slot.restartLsn().isPresent() || slot.holdsRows())) {
      why = "its member has not streamed for member_slots_ttl";
    } else {
      return false;
    }
    steps.add(new Step.Drop(name));
    problems.add("dropping the inactive slot %s: %s".formatted(name, why));
    return true;
  }

  /** A new slot begins at the last checkpoint, and could retain as much as the old one. */
  private void recreate(SlotView view, SlotExpiry expiry, String name, Need need) {
    if (isProvided(expiry, name, need)) {
      steps.add(create(view, name, need));
      var onStandby = view.place() != SlotView.Place.PRIMARY;
      (onStandby ? view.replayed() : view.end())
          .filter(_ -> need != Need.AWAITED)
          .ifPresent(it -> steps.add(new Step.Advance(name, it, onStandby)));
    }
  }

  private static Step create(SlotView view, String name, Need need) {
    return new Step.Create(name, view.place() == SlotView.Place.PRIMARY && need != Need.AWAITED);
  }

  private void provide(SlotView view, String name, Need need) {
    var create = create(view, name, need);
    var found = view.find(name);
    if (found.isEmpty()) {
      steps.add(create);
      return;
    }
    var slot = found.get();
    if (!slot.isPhysical() || slot.temporary()) {
      problems.add(
          "the replication slot %s is needed, but a %s slot has that name. Drop or rename it."
              .formatted(name, slot.isPhysical() ? "temporary" : "logical"));
    } else if (view.mayDrop(slot) && isSpoiled(slot, need)) {
      steps.add(new Step.Drop(name));
      steps.add(create);
    } else if (need == Need.SPARE) {
      advance(view, slot);
    }
  }

  /** Advancing a slot does not clear the {@code xmin} that its last consumer left. */
  private static boolean isSpoiled(ReplicationSlot slot, Need need) {
    return slot.lost()
        || (slot.restartLsn().isEmpty() && need != Need.AWAITED)
        || (slot.holdsRows() && need == Need.SPARE);
  }

  private void advance(SlotView view, ReplicationSlot slot) {
    if (view.isIdle(slot) && slot.isUsable()) {
      var from = slot.restartLsn().orElseThrow();
      var onStandby = view.place() != SlotView.Place.PRIMARY;
      SlotNeeds.position(view, slot.name())
          .filter(
              to -> to.bytes() >>> ADVANCE_BITS > from.bytes() >>> ADVANCE_BITS || slot.expiring())
          .ifPresent(to -> steps.add(new Step.Advance(slot.name(), to, onStandby)));
    }
  }
}
