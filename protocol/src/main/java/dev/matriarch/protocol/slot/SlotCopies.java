package dev.matriarch.protocol.slot;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Tags;
import dev.matriarch.protocol.postgres.ReplicationSlot;
import dev.matriarch.protocol.settings.SlotSettings.Copying;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.server.SlotReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Which copies of logical slots a standby could serve after a promotion.
 *
 * <p>PostgreSQL itself checks the slots that it synchronizes. A file copy is older than its
 * original, so the primary may have removed catalog rows that it needs. Once the standby's feedback
 * has reached the primary no more are removed, and the copy is safe when it has advanced to where
 * the original was at that time.
 *
 * @param timeline of the leader to which {@code horizons} applies
 * @param horizons the {@code catalog_xmin} that each file copy has to reach
 */
public record SlotCopies(int timeline, Map<String, Long> horizons) {
  public static final SlotCopies NONE = new SlotCopies(0, Map.of());

  /** After an observation of the local server. Without a leader, what was proven still holds. */
  public SlotCopies next(SlotView view) {
    if (view.place() == SlotView.Place.PRIMARY) {
      return NONE;
    }
    var current = view.leader().flatMap(MemberStatus::timeline).orElse(timeline);
    var next = new TreeMap<>(current == timeline ? horizons : Map.<String, Long>of());
    next.keySet()
        .removeIf(it ->
            view.find(it).filter(copy -> copy.isUsable() && !isOutdated(view, copy)).isEmpty());
    var feedback =
        view.leaderSlots()
            .flatMap(it -> it.find(SlotNames.of(view.self())))
            .flatMap(ReplicationSlot::catalogXmin);
    for (var copy : view.existing()) {
      if (view.streams() && feedback.filter(it -> hasReached(copy, it)).isPresent()) {
        originalOf(view, copy)
            .flatMap(ReplicationSlot::catalogXmin)
            .ifPresent(it -> next.putIfAbsent(copy.name(), it));
      }
    }
    return new SlotCopies(current, next);
  }

  /** The copies that are ready on a standby that has replayed WAL up to {@code replayed}. */
  public SortedSet<String> ready(List<ReplicationSlot> existing, Lsn replayed) {
    return existing.stream()
        .filter(it -> it.isUsable() && (it.isSynced() || isProven(it, replayed)))
        .map(ReplicationSlot::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private boolean isProven(ReplicationSlot copy, Lsn replayed) {
    var horizon = horizons.get(copy.name());
    return horizon != null
        && copy.sender().isEmpty()
        && hasReached(copy, horizon)
        && copy.confirmed().filter(it -> it.compareTo(replayed) <= 0).isPresent();
  }

  /**
   * What the local server has to be configured for. PostgreSQL drops a synchronized slot whose
   * original is gone, so synchronization stays on while there is one.
   *
   * @param observed whether the local server's slots are known
   */
  public static Copying copying(SlotView view, boolean observed, Copying before) {
    var isPrimary = view.place() == SlotView.Place.PRIMARY;
    if (!view.settings().useSlots() || (!isPrimary && !areWanted(view))) {
      return Copying.NONE;
    }
    // A leader reports no slots for a moment after each reload.
    var isKnown =
        observed
            && (isPrimary
                || view.leaderSlots().filter(SlotReport::isComplete).isPresent()
                || view.leader().filter(it -> !it.runsMatriarch()).isPresent());
    var slots = new ArrayList<>(view.existing());
    view.leaderSlots().ifPresent(it -> slots.addAll(it.slots()));
    var configured = view.settings().slots().logical();
    return new Copying(
        slots.stream().anyMatch(ReplicationSlot::hasFailover) || (!isKnown && before.byServer()),
        slots.stream().anyMatch(it -> !it.hasFailover() && configured.containsKey(it.name()))
            || copiesUnlisted(view)
            || (!isKnown && before.byFile()));
  }

  private static boolean copiesUnlisted(SlotView view) {
    return view.place() == SlotView.Place.PRIMARY
        ? view.existing().stream().anyMatch(view.unlisted()::wants)
        : !wantedUnlisted(view).isEmpty()
            || view.existing().stream()
                .anyMatch(it -> !it.isPhysical() && originalOf(view, it).isPresent());
  }

  /**
   * The leader's unlisted slots that this standby should have. One that is never promoted is spared
   * the restart and the feedback.
   */
  static List<String> wantedUnlisted(SlotView view) {
    var unlisted = view.unlisted();
    return view.leaderSlots().filter(_ -> areWanted(view) && view.tags().mayLead()).stream()
        .flatMap(it -> it.slots().stream())
        .filter(it -> it.isUsable() && unlisted.wants(it) && !view.threatensDisk(it))
        .map(ReplicationSlot::name)
        .toList();
  }

  static boolean areWanted(SlotView view) {
    return view.settings().useSlots()
        && view.settings().standbyCluster().isEmpty()
        && areKeptWith(view.tags());
  }

  /** PostgreSQL synchronizes logical slots only from a primary. */
  static boolean areKeptWith(Tags tags) {
    return !tags.noStream() && tags.replicateFrom().isEmpty();
  }

  /** The leader's slot of that name, if this standby may have a file copy of it. */
  static Optional<ReplicationSlot> original(SlotView view, String name) {
    var configured = view.settings().slots().logical().get(name);
    return view.leaderSlots()
        .filter(_ -> areWanted(view))
        .flatMap(it -> it.find(name))
        .filter(it -> it.isUsable() && !it.hasFailover() && !view.settings().slots().ignores(it))
        .filter(it -> configured == null ? view.unlisted().mayKeep(it) : configured.describes(it));
  }

  /**
   * Empty if {@code copy} is invalid or outdated, or is not a copy of a slot that the leader has
   * now.
   */
  static Optional<ReplicationSlot> originalOf(SlotView view, ReplicationSlot copy) {
    var configured = view.settings().slots().logical().get(copy.name());
    return (configured == null ? !copy.isPhysical() : configured.describes(copy))
            && copy.isUsable()
            && !copy.hasFailover()
            && !isOutdated(view, copy)
        ? original(view, copy.name())
        : Optional.empty();
  }

  /** Advancing a file copy does not give it the attributes that its original has acquired since. */
  private static boolean isOutdated(SlotView view, ReplicationSlot copy) {
    return view.leaderSlots()
        .flatMap(it -> it.find(copy.name()))
        .flatMap(ReplicationSlot::decoding)
        .flatMap(original -> copy.decoding().filter(original::differsFrom))
        .isPresent();
  }

  /** Transaction IDs wrap around, and are compared modulo 2^32. */
  static boolean hasReached(ReplicationSlot slot, long xid) {
    return slot.catalogXmin().filter(it -> (int) (it - xid) >= 0).isPresent();
  }
}
