package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.SlotSettings;
import dev.matriarch.protocol.status.MemberStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What to do about a node's logical slots. On a primary they are only created, never dropped. A
 * standby keeps file copies of the permanent and the {@link UnlistedSlots} that PostgreSQL does not
 * synchronize.
 *
 * @param steps taken while the server runs
 * @param fetch slots whose files are to be copied from the leader, which takes a restart
 * @param discard synchronized slots that PostgreSQL no longer updates. It refuses to drop them on a
 *     standby, so that takes a restart too
 * @param copies the file copies on this standby, and on a primary the unlisted slots, which become
 *     copies when it is demoted; input of the next plan
 * @param occupied unlisted slots that cannot be copied, because this standby has a slot of that
 *     name which is not the agent's. A consumer may be reading it here
 */
public record LogicalPlan(
    List<Step> steps,
    SortedSet<String> fetch,
    SortedSet<String> discard,
    SortedSet<String> copies,
    SortedSet<String> occupied) {

  /** One change of a slot. */
  public sealed interface Step {
    String name();

    /** On a primary, with the {@code failover} option if PostgreSQL has it. */
    record Create(String name, String database, String plugin) implements Step {}

    /**
     * On a primary: logs the running transactions. A new copy is usable only once the consumer has
     * passed two such records, which PostgreSQL writes 15 s apart.
     */
    record LogSnapshot(String name) implements Step {}

    /** On a standby. */
    record Drop(String name) implements Step {}

    /** On a standby. */
    record Advance(String name, String database, Lsn to) implements Step {}
  }

  /**
   * Plans the next steps.
   *
   * @param copiesBefore {@link #copies} of the previous plan
   */
  public static LogicalPlan of(SlotView view, Set<String> copiesBefore) {
    var plan =
        new LogicalPlan(
            new ArrayList<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
    var unlisted = view.unlisted();
    if (view.place() == SlotView.Place.PRIMARY) {
      plan.create(view);
      view.existing().stream()
          .filter(it -> unlisted.mayKeep(it) && view.settings().useSlots())
          .filter(it -> !unlisted.besidePatroni() || copiesBefore.contains(it.name()))
          .forEach(it -> plan.copies.add(it.name()));
      awaitedByCopy(view).ifPresent(it -> plan.steps.add(new Step.LogSnapshot(it)));
      return plan;
    }
    var configured = view.settings().slots().logical();
    view.existing().stream()
        .filter(it -> !it.isPhysical() && !it.hasFailover())
        .filter(it ->
            unlisted.covers(it)
                ? copiesBefore.contains(it.name())
                : !view.settings().slots().ignores(it))
        .map(ReplicationSlot::name)
        .filter(it -> view.peers().keySet().stream().map(SlotNames::of).noneMatch(it::equals))
        .forEach(it -> plan.copies.add(it));
    // Until it streams from another leader, a former primary may be elected again.
    if (view.place() == SlotView.Place.STANDBY && view.streams() && view.leader().isPresent()) {
      view.existing().forEach(it -> plan.follow(view, it));
      var wanted = SlotCopies.wantedUnlisted(view);
      Stream.concat(configured.keySet().stream(), wanted.stream())
          .filter(it -> view.find(it).isEmpty() && SlotCopies.original(view, it).isPresent())
          .filter(_ -> !view.paused())
          .forEach(it -> plan.fetch.add(it));
      wanted.stream()
          .filter(it -> !plan.copies.contains(it))
          .filter(it -> view.find(it).filter(own -> !own.hasFailover()).isPresent())
          .forEach(it -> plan.occupied.add(it));
    }
    view.existing().stream()
        .filter(it -> plan.copies.contains(it.name()) && !it.active() && isBurden(view, it))
        .forEach(it -> plan.steps.add(new Step.Drop(it.name())));
    return plan;
  }

  public boolean needsRestart() {
    return !fetch.isEmpty() || !discard.isEmpty();
  }

  /** Whether an operator has asked for the restart, by listing a slot or by its options. */
  public boolean isRestartRequested(SlotSettings settings) {
    return !discard.isEmpty() || !Collections.disjoint(fetch, settings.logical().keySet());
  }

  private void create(SlotView view) {
    view.settings()
        .slots()
        .logical()
        .forEach((name, slot) -> {
          if (!slot.created() && view.find(name).isEmpty()) {
            steps.add(new Step.Create(name, slot.database(), slot.plugin()));
          }
        });
  }

  /** A slot with a consumer, whose copy on a standby is waiting for it to advance. */
  private static Optional<String> awaitedByCopy(SlotView view) {
    return view.peers().values().stream()
        .flatMap(it -> it.status().flatMap(MemberStatus::slots).stream())
        .flatMap(it -> it.slots().stream())
        .filter(it -> it.isSynced() && it.temporary())
        .map(ReplicationSlot::name)
        .filter(it -> view.find(it).filter(ReplicationSlot::active).isPresent())
        .findFirst();
  }

  private void follow(SlotView view, ReplicationSlot slot) {
    if (slot.isSynced()) {
      var isOperators = view.settings().parameters().containsKey("sync_replication_slots");
      if (view.mayDrop(slot) && !SlotCopies.areWanted(view) && !isOperators) {
        discard.add(slot.name());
      }
    } else if (slot.hasFailover()) {
      // A former primary's own slot stops the synchronization of all slots.
      drop(view, slot);
    } else if (copies.contains(slot.name())
        && !isBurden(view, slot)
        && view.leaderSlots().isPresent()
        && !view.awaitsOriginal(slot)) {
      SlotCopies.originalOf(view, slot)
          .ifPresentOrElse(it -> advance(view, slot, it), () -> drop(view, slot));
    }
  }

  /**
   * Whether a copy of an unlisted slot has to go, whatever has become of its original. No operator
   * has asked for it, so it must not fill the disk, nor stay where nothing advances it.
   */
  private static boolean isBurden(SlotView view, ReplicationSlot copy) {
    var unlisted = view.unlisted();
    var isUnwanted =
        view.settings().slots().ignores(copy)
            || !SlotCopies.areWanted(view)
            || view.leader().filter(it -> !it.runsMatriarch()).isPresent();
    var isTooLarge = unlisted.wants(copy) ? view.fillsDisk(copy) : view.threatensDisk(copy);
    return unlisted.covers(copy)
        && view.place() == SlotView.Place.STANDBY
        && (view.streams() || view.leader().isPresent())
        && (isTooLarge || (isUnwanted && !view.paused()));
  }

  private void drop(SlotView view, ReplicationSlot slot) {
    if (view.mayDrop(slot)) {
      steps.add(new Step.Drop(slot.name()));
    }
  }

  /** PostgreSQL moves {@code catalog_xmin} only when a slot is advanced a second time. */
  private void advance(SlotView view, ReplicationSlot copy, ReplicationSlot original) {
    var own = copy.confirmed().orElseThrow();
    var to =
        Collections.min(
            List.of(original.confirmed().orElseThrow(), view.replayed().orElse(Lsn.ZERO)));
    var lags = !SlotCopies.hasReached(copy, original.catalogXmin().orElse(0L));
    if (view.isIdle(copy)
        && (to.compareTo(own) > 0 || (to.equals(own) && (lags || copy.expiring())))) {
      steps.add(new Step.Advance(copy.name(), copy.decoding().orElseThrow().database(), to));
    }
  }
}
